/// The calls that a manager makes to a node for an update.
package protocol UpdateOperations: Sendable {
  /// Looks the tag up in the registry, through the node's mirrors, without pulling the image.
  func lookUpTag(_ query: TagQuery, login: RegistryLogin?) async throws -> TagAnswer

  /// Points the tag in the node's image store at this digest, so that a recreated service does not get the older image.
  /// The older image remains available by its digest.
  /// - Parameter reference: `NAME:TAG@DIGEST`.
  func moveTag(to reference: String) async throws

  /// Copies data into new volumes as of a single point in time, while its services keep running. The copies are on disk
  /// when this returns.
  /// - Parameter yielding: copies of updates in the trash, which the node deletes if that makes room for the new ones.
  func cloneData(_ clones: [DataClone], maxFreeze: Duration, yielding: [String]) async throws

  /// The TCP ports that the task's processes listen on, except ephemeral ones and those on a loopback address.
  func listeningPorts(of task: TaskID) async throws -> Set<UInt16>

  /// Keeps a restore drill or a trial update from filling the disk: waits until the free space falls to the node's
  /// reserve, and then suspends the test stack's containers.
  /// - Parameter stack: see `Drill.stack(of:)`.
  func guardReserve(from stack: String) async throws
}

package struct TagQuery: Hashable, Sendable {
  /// The node's time limit for listing a repository's tags. A repository with 200,000 tags needs over two minutes.
  package static let listTimeout = Duration.seconds(240)

  package var reference: String
  package var runningDigests: [String] = []
  /// A digest of the tag that an earlier query compared with the running images. If the tag still has this digest, the
  /// node skips the comparison, which needs a GET request that Docker Hub counts as a pull.
  package var comparedDigest = ""
  /// Whether to ask only for the digest, because listing the tags may take minutes.
  package var skipsTags = false
  /// Whether to ask the registry even if the node has loaded the tag from an archive.
  package var includesLoaded = false
  /// The running image's known digests. If any are given, the node checks whether the image came from the registry.
  package var originDigests: [String] = []
  /// Tags that an earlier check confirmed as newer than the running image. The node does not recheck their build dates.
  package var comparedTags: [String] = []

  package init(reference: String) { self.reference = reference }

  /// Extends the query to ask whether the registry has this image, which was loaded from an archive.
  package mutating func askOrigin(of record: ImageRecord, digest: String) {
    runningDigests = [digest]
    comparedDigest = ""
    includesLoaded = true
    originDigests = [record.originDigest, digest].filter { !$0.isEmpty }
  }
}

package struct TagAnswer: Hashable, Sendable {
  /// The tag's digest in the registry; empty if the node did not ask, because it loaded the image from an archive.
  package var digest = ""
  /// The query's `runningDigests` that are not the image to which the tag now points on this platform. Empty if the
  /// node skipped the comparison (see `TagQuery.comparedDigest`).
  package var outdatedDigests: [String] = []
  package var newerTag = ""
  package var newerMajorTag = ""
  package var tagProblem = ""
  /// Whether the registry has the image that `TagQuery.originDigests` identifies.
  package var isOrigin = false
  package var hasComparedTags = false

  package init() {}
}

package struct DataClone: Hashable, Sendable {
  package var source: ClusterVolume
  package var target: VolumeCopy
  /// The name under which the source is copied into the target volume. If empty, a source directory becomes the
  /// volume's root, and a source file keeps its name.
  package var fileName: String
  /// Whether to clone a directory by mounting an overlay file system over it, instead of copying it.
  package var isOverlay = false

  package init(of source: ClusterVolume, as target: VolumeCopy, fileName: String) {
    self.source = source
    self.target = target
    self.fileName = fileName
  }
}

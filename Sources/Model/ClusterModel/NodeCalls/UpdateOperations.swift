/// The calls that a manager makes to a node for an update. They need `FeatureLevel.resilience`.
package protocol UpdateOperations: Sendable {
  /// Asks the registry, through the node's mirrors, and pulls nothing.
  func lookUpTag(_ query: TagQuery, login: RegistryLogin?) async throws -> TagAnswer

  /// Points the node's own tag at the digest, so that a service that is created again does not get the older image.
  /// - Parameter reference: `NAME:TAG@DIGEST`.
  func moveTag(to reference: String) async throws

  /// Copies data of one moment into new volumes, while its services run. The copies are on disk when this returns.
  func cloneData(_ clones: [DataClone], maxFreeze: Duration) async throws

  /// The TCP ports that the task's processes listen on, except ephemeral ones and those on a loopback address. Needs
  /// `FeatureLevel.operability`.
  func listeningPorts(of task: TaskID) async throws -> Set<UInt16>

  /// Waits until the node's disk is down to its reserve, and then suspends the containers of a drill or a rehearsal.
  /// Needs `FeatureLevel.operability`.
  /// - Parameter stack: see `Drill.stack(of:)`.
  func guardReserve(from stack: String) async throws
}

package struct TagQuery: Hashable, Sendable {
  package var reference: String
  package var runningDigests: [String] = []
  /// A digest that the caller has compared already. A comparison needs a GET, which Docker Hub counts as a pull.
  package var comparedDigest = ""

  package init(reference: String) { self.reference = reference }
}

package struct TagAnswer: Hashable, Sendable {
  /// Empty if the node has the image from an archive.
  package var digest = ""
  /// The running digests that are another image on the node's platform. Empty if `digest` is the compared one.
  package var outdatedDigests: [String] = []
  package var newerTag = ""
  package var newerMajorTag = ""
  package var tagProblem = ""

  package init() {}
}

package struct DataClone: Hashable, Sendable {
  package var source: ClusterVolume
  package var target: VolumeCopy
  /// The name of the copy inside the target. If it is empty, a directory becomes the target's top directory, and a
  /// single file keeps its name.
  package var fileName: String
  /// A directory is not copied: the target shows it through an overlay, which takes the writes. A node before
  /// `FeatureLevel.operability` copies it all the same.
  package var isOverlay = false

  package init(of source: ClusterVolume, as target: VolumeCopy, fileName: String) {
    self.source = source
    self.target = target
    self.fileName = fileName
  }
}

/// The calls that a manager makes to a node about its volume directories, which are named by `ClusterVolume.dataID`.
package protocol VolumeOperations: RestoreOperations {
  /// Nil for a node that grants no leases.
  var leases: (any LeaseOperations)? { get }
  /// Nil for a node that makes no backups.
  var backups: (any BackupOperations)? { get }
  /// Nil for a node that keeps no standbys.
  var replicas: (any ReplicaOperations)? { get }

  /// - Parameter data: the only data id to list; nil for all.
  func listVolumes(_ data: String?, withSizes: Bool) async throws -> [VolumeCopy]
  /// Writes the volume as a tar archive.
  /// - Parameter exclusive: if true, waits until no container uses the volume, and fails if the files change anyway. If
  ///   false, the node reads a point-in-time copy if it can make one.
  @discardableResult
  func exportVolume(_ data: String, exclusive: Bool, to write: ArchiveWriter) async throws -> ExportConsistency
  /// Creates a new directory from a tar archive, atomically: on return it is either complete and on disk, or absent.
  /// - Returns: remarks about the archive, for display.
  func importVolume(_ request: VolumeImport, from archive: @escaping ArchiveSource) async throws -> [String]
  /// A checksum of the volume's names, owners, modes, links and contents. It does not depend on the file system.
  func checksum(ofVolume data: String) async throws -> String
  /// Waits until no container uses the directory, and deletes it, even if it is in the trash. A host path is not
  /// deleted; the node only forgets it. Succeeds if the directory does not exist.
  func deleteVolume(_ data: String) async throws

  /// Waits until no container uses the directory, and moves it to the trash. Succeeds if it is there already.
  /// - Throws: `notFound` if the directory is neither among the node's volumes nor in its trash.
  func trashVolume(_ volume: VolumeCopy) async throws
  /// Takes a directory out of the trash. Succeeds if it is out already.
  /// - Throws: `notFound`.
  func restoreVolume(_ data: String) async throws
  func listTrash(withSizes: Bool) async throws -> [VolumeCopy]
  /// - Parameter dockerVolumes: the volumes to look for in Docker's directory; nil to leave Docker out.
  func surveyData(paths: [String], dockerVolumes: [String]?) async throws -> NodeData
  func probeMounts(_ query: MountQuery) async throws -> [String: NodeMount]
  /// Does a three-way merge of the client's files, the volume's files and the last upload, as `sync.rules` allows.
  func syncFiles(_ sync: FileSync, contents: @escaping ArchiveSource) async throws -> FileSyncReport
  /// The list of files that the client last uploaded, which is the base of the next three-way merge. Nil if unknown.
  func syncBase(of data: String) async throws -> FileTree?
  func setSyncBase(_ base: FileTree, of data: String) async throws
}

package typealias ArchiveWriter = @Sendable ([UInt8]) async throws -> Void
/// A function that produces a whole archive by passing its chunks to the given writer.
package typealias ArchiveSource = @Sendable (ArchiveWriter) async throws -> Void

/// The parameters for creating a volume directory from an archive.
package struct VolumeImport: Hashable, Sendable {
  package var volume: VolumeCopy
  package var stripComponents = 0
  /// The id of the directory being replaced. The new root gets its owner and mode, unless the archive sets them.
  package var replaces: String?

  package init(_ volume: VolumeCopy) { self.volume = volume }
}

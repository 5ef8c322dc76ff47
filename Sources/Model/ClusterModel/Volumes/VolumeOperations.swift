/// What a manager asks of a node about the volume directories on its disk. They are named by `ClusterVolume.dataID`.
package protocol VolumeOperations: RestoreOperations {
  /// Nil for a node that grants no leases.
  var leases: (any LeaseOperations)? { get }
  /// Nil for a node that makes no backups.
  var backups: (any BackupOperations)? { get }
  /// Nil for a node that keeps no standbys.
  var replicas: (any ReplicaOperations)? { get }

  /// - Parameter data: only this one; nil for all.
  func listVolumes(_ data: String?, withSizes: Bool) async throws -> [VolumeCopy]
  /// Writes a tar archive.
  /// - Parameter exclusive: waits until no container uses it, and fails if it changes all the same. Otherwise the node
  ///   reads a point-in-time copy if it can make one.
  @discardableResult
  func exportVolume(_ data: String, exclusive: Bool, to write: ArchiveWriter) async throws -> ExportConsistency
  /// Makes a new directory from a tar archive. It is whole and on the disk when this returns, or it is not there.
  /// - Returns: remarks about the archive, for people.
  func importVolume(_ request: VolumeImport, from archive: @escaping ArchiveSource) async throws -> [String]
  /// Of names, owners, modes, links and contents. It does not depend on the file system.
  func checksum(ofVolume data: String) async throws -> String
  /// Waits until no container uses it. Also deletes from the trash, and forgets a path. Fine when it is not there.
  func deleteVolume(_ data: String) async throws

  // These need `FeatureLevel.dataRecords`.

  /// Waits until no container uses the directory, and moves it to the trash. Fine when it is there already.
  /// - Throws: `notFound` when the node has it neither in use nor in the trash.
  func trashVolume(_ volume: VolumeCopy) async throws
  /// Takes a directory out of the trash. Fine when it is out already.
  /// - Throws: `notFound`.
  func restoreVolume(_ data: String) async throws
  func listTrash(withSizes: Bool) async throws -> [VolumeCopy]
  func surveyData(paths: [String]) async throws -> NodeData
  /// Compares a client's files with the volume's and with its base, and writes what may be written.
  func syncFiles(_ sync: FileSync, contents: @escaping ArchiveSource) async throws -> FileSyncReport
  /// The client's files as they were last sent; nil when that is not known.
  func syncBase(of data: String) async throws -> FileTree?
  func setSyncBase(_ base: FileTree, of data: String) async throws
}

package typealias ArchiveWriter = @Sendable ([UInt8]) async throws -> Void
/// Writes a whole archive, or throws.
package typealias ArchiveSource = @Sendable (ArchiveWriter) async throws -> Void

/// What a node makes of an archive.
package struct VolumeImport: Hashable, Sendable {
  package var volume: VolumeCopy
  package var stripComponents = 0
  /// The directory whose owner and mode the top gets, unless the archive has them.
  package var replaces: String?

  package init(_ volume: VolumeCopy) { self.volume = volume }
}

package import ClusterModel
package import VolumeStorage

/// Lets backups read this node's data while the services that use the data keep running.
///
/// A path that a method passes to `body` is valid only until `body` returns.
package protocol DataCopying: Sendable {
  /// Copies all of `group` as of one point in time. Containers that write to the data are frozen for the last pass.
  /// - Parameter comparingSince: files copied since this time are verified against the original; nil verifies all.
  /// - Throws: `dataLoss` if data is missing, `resourceExhausted` if the copy does not fit on the disk, and
  ///   `deadlineExceeded` if the containers would have to stay frozen for longer than `maxFreeze`.
  func withCopy<Value: Sendable>(
    of group: [CopiedData], maxFreeze: Duration, comparingSince: Timestamp?,
    _ body: @Sendable (DataCopy) async throws -> Value
  ) async throws -> Value

  /// Runs a dump command, with no time limit, in a task that mounts the data. If the command exits with 0, `body` gets
  /// the file with its standard output.
  /// - Parameter service: the service whose task runs the command; nil allows any service.
  /// - Throws: `notFound` when no such task runs.
  func withDump<Value: Sendable>(
    of data: CopiedData, command: [String], service: String?,
    _ body: @Sendable (_ file: String) async throws -> Value
  ) async throws -> Value

  /// Runs `body` with the path of the live data, which may change while it is read.
  func withLiveData<Value: Sendable>(
    of data: CopiedData, _ body: @Sendable (_ path: String) async throws -> Value
  ) async throws -> Value

  func extent(of data: CopiedData, limit: Int64) async throws -> DataExtent

  /// Mounts a volume that `needsMount`, and returns the mount point. See `VolumeMounter.mount`.
  func mount(_ volume: ClusterVolume, for user: String) async throws -> String
  func unmount(_ point: String) async

  /// Removes all copies that are not in use. This is safe, because they exist only to speed up the next backup.
  func removeIdleCopies() async

  /// Sets which volumes and paths keep their copy after a backup, so that the next backup copies only the changes.
  func keepCopies(of dataIDs: Set<String>) async
}

/// The backup calls that a manager makes to a node.
package protocol BackupOperations: Sendable {
  /// Throws unless the node can open the repository that holds volume backups, and write to it.
  func probeRepository(_ access: BackupAccess) async throws
  /// Backs up the plan's items now. The backup continues even if the caller drops the stream.
  func runBackup(_ plan: BackupPlan) async throws -> AsyncThrowingStream<BackupProgress, any Error>
}

extension VolumeOperations {
  package var backups: (any BackupOperations)? { nil }
}

package struct BackupProgress: Hashable, Sendable {
  package var name: String
  /// The current step, for display, such as `copying`.
  package var step: String
  package var doneBytes: Int64 = 0
  package var totalBytes: Int64 = 0
  /// Set only in the last progress message of each volume.
  package var result: BackupRecord?

  package init(_ name: String, step: String) {
    self.name = name
    self.step = step
  }

  package init(_ name: String, result: BackupRecord) {
    self.init(name, step: result.error.isEmpty ? "saved" : "failed")
    self.result = result
  }
}

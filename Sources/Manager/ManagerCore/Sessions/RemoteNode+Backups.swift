import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode: BackupOperations {
  var backups: (any BackupOperations)? { self }

  func probeRepository(_ access: BackupAccess) async throws {
    try await perform(.probeRepository(access.wire)) { _ in }
  }

  func runBackup(_ plan: BackupPlan) async throws -> AsyncThrowingStream<BackupProgress, any Error> {
    try await begin(.runBackup(plan.wire)).stream { output in
      if case .backupProgress(let progress) = output { BackupProgress(wire: progress) } else { nil }
    }
  }
}

import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode: BackupOperations {
  private static let mostRecords = 100_000

  var backups: (any BackupOperations)? { self }

  func probeRepository(_ access: BackupAccess) async throws {
    try await perform(.probeRepository(access.wire)) { _ in }
  }

  func runBackup(_ plan: BackupPlan) async throws -> AsyncThrowingStream<BackupProgress, any Error> {
    try await begin(.runBackup(plan.wire)).stream { output in
      if case .backupProgress(let progress) = output { BackupProgress(wire: progress) } else { nil }
    }
  }

  func backupRecords() async throws -> [BackupRecord] {
    let outputs = try await begin(.listBackupRecords(.init()))
    var records: [BackupRecord] = []
    while records.count < Self.mostRecords, case .backupRecord(let record)? = try await outputs.next() {
      records.append(BackupRecord(wire: record))
    }
    return records
  }
}

import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode: BackupOperations {
  private static let mostRecords = 100_000

  var backups: (any BackupOperations)? { self }

  func probeRepository(_ access: BackupAccess) async throws {
    let outputs = try await workers.begin(.probeRepository(access.wire), on: node)
    while try await outputs.next() != nil {}
  }

  func runBackup(_ plan: BackupPlan) async throws -> AsyncThrowingStream<BackupProgress, any Error> {
    try await workers.begin(.runBackup(plan.wire), on: node).stream { output in
      if case .backupProgress(let progress) = output { BackupProgress(wire: progress) } else { nil }
    }
  }

  func backupRecords() async throws -> [BackupRecord] {
    let outputs = try await workers.begin(.listBackupRecords(.init()), on: node)
    var records: [BackupRecord] = []
    while records.count < Self.mostRecords, case .backupRecord(let record)? = try await outputs.next() {
      records.append(BackupRecord(wire: record))
    }
    return records
  }
}

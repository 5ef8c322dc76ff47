import ClusterModel
import ClusterSecurity
import Foundation
import GRDB
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Journal {
  func backupPlans() async throws -> (records: [BackupPlan], unreadable: [String]) {
    try await sealedRecords(in: "backup_plan", for: .backupPlan) { try BackupPlan(wire: $0) }
  }

  func save(backupPlans changes: Changes<BackupPlan>) async throws {
    try await save(changes, in: "backup_plan", sealedFor: .backupPlan, \.wire)
  }

  func backupRecords() async throws -> [BackupRecord] {
    try await messages(in: "backup_record").map(BackupRecord.init(wire:))
  }

  func save(backupRecords changes: Changes<BackupRecord>) async throws {
    try await save(changes, in: "backup_record", \.wire)
  }
}

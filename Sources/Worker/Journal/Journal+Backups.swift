import ClusterModel
import ClusterSecurity
import Foundation
import GRDB
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Journal {
  /// - Returns: the plans, and the ids of rows that cannot be opened. A manager sends those again.
  func backupPlans() async throws -> (records: [BackupPlan], unreadable: [String]) {
    var plans: [BackupPlan] = []
    var unreadable: [String] = []
    let rows = try await sealedRows(in: "backup_plan")
    let keys = try storedKeys()
    for (id, sealed) in rows {
      let bytes = try? keys?.open(sealed, for: .backupPlan)
      let plan = try? bytes.map { try BackupPlan(wire: Warren_V1_BackupPlan(serializedBytes: $0)) }
      if let plan { plans.append(plan) } else { unreadable.append(id) }
    }
    return (plans, unreadable)
  }

  func save(backupPlans changes: Changes<BackupPlan>) async throws {
    let keys = try await sealingKeys()
    let rows = try changes.updated.map { plan in
      (id: plan.id, sealed: try keys.seal(try plan.wire.serializedBytes(), for: .backupPlan))
    }
    try await save(sealed: rows, removing: changes.removed, in: "backup_plan")
  }

  func backupRecords() async throws -> [BackupRecord] {
    try await messages(in: "backup_record").map(BackupRecord.init(wire:))
  }

  func save(backupRecords changes: Changes<BackupRecord>) async throws {
    try await save(changes, in: "backup_record", \.wire)
  }
}

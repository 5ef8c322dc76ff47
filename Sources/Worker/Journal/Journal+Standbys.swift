import ClusterModel
import ClusterSecurity
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Journal {
  func standbyPlans() async throws -> (records: [StandbyPlan], unreadable: [String]) {
    try await sealedRecords(in: "standby_plan", for: .standbyPlan) { try StandbyPlan(wire: $0) }
  }

  func save(standbyPlans changes: Changes<StandbyPlan>) async throws {
    try await save(changes, in: "standby_plan", sealedFor: .standbyPlan, \.wire)
  }
}

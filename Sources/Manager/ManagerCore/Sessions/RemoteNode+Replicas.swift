import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode: ReplicaOperations {
  private static let mostReplicas = 10_000

  var replicas: (any ReplicaOperations)? { self }

  func listReplicas() async throws -> [ReplicaStatus] {
    let outputs = try await begin(.listReplicas(.init()))
    var statuses: [ReplicaStatus] = []
    while statuses.count < Self.mostReplicas, case .replicaStatus(let status)? = try await outputs.next() {
      statuses.append(ReplicaStatus(wire: status))
    }
    return statuses
  }

  func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws {
    try await transfer(.syncReplica(sync.wire), report: report)
  }

  func replayWAL(ofGroup group: String) async throws {
    let outputs = try await begin(.replayWal(group))
    guard case .replicaStatus? = try await outputs.next() else {
      throw WarrenError(.unavailable, "node \(node) did not finish the replay of the database's log; try again")
    }
  }

  func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica {
    let outputs = try await begin(.promoteReplica(promotion.wire))
    guard case .promoted(let replica)? = try await outputs.next() else {
      throw WarrenError(.unavailable, "node \(node) did not confirm the promotion; try again")
    }
    return Replica(wire: replica)
  }
}

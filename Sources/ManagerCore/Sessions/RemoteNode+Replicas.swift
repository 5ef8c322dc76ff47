import ClusterModel
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension RemoteNode: ReplicaOperations {
  private static let mostReplicas = 10_000

  var replicas: (any ReplicaOperations)? { self }

  func listReplicas() async throws -> [ReplicaStatus] {
    let outputs = try await workers.begin(.listReplicas(.init()), on: node)
    var statuses: [ReplicaStatus] = []
    while statuses.count < Self.mostReplicas, case .replicaStatus(let status)? = try await outputs.next() {
      statuses.append(ReplicaStatus(wire: status))
    }
    return statuses
  }

  func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws {
    let outputs = try await workers.begin(.syncReplica(sync.wire), on: node)
    while let output = try await outputs.next() {
      if case .fetched(let progress) = output { try await report(progress.doneBytes, progress.totalBytes) }
    }
  }

  func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica {
    let outputs = try await workers.begin(.promoteReplica(promotion.wire), on: node)
    guard case .promoted(let replica)? = try await outputs.next() else {
      throw WarrenError(.unavailable, "node \(node) did not confirm the promotion; try again")
    }
    return Replica(wire: replica)
  }
}

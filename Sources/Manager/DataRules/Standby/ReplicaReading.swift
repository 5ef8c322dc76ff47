package import ClusterModel
import ManagerCore

/// A standby node's current report about its copy of the data.
package struct ReplicaReading: Sendable {
  package let replica: Replica
  /// The time, by the leader's clock, up to which the replica has all writes.
  package let dataTime: Timestamp

  /// - Parameter askedAt: the time before the request was sent, so that a slow answer makes the copy look older.
  init(_ replica: Replica, askedAt: Timestamp) {
    self.replica = replica
    dataTime = askedAt + replica.age(now: askedAt) * -1
  }

  /// Whether the group's primary stops writing when its lease ends.
  package func isFenced(in group: StandbyGroup) -> Bool { replica.isFenced && replica.generation == group.generation }
}

extension VolumeCopier {
  /// Asks the standby node about its copy of the data. Returns nil if the node has no complete copy.
  /// - Throws: `unavailable` when the node does not answer.
  package func readReplica(of group: StandbyGroup, now: Timestamp) async throws -> ReplicaReading? {
    guard let node = group.standbyNode else { return nil }
    do {
      let statuses = try await withDeadline(.seconds(5)) { try await replicas(on: node).listReplicas() }
      return statuses.first { $0.group == group.id.rawValue }?.replica.map { ReplicaReading($0, askedAt: now) }
    } catch is DeadlineExceeded {
      throw WarrenError(.unavailable, "node \(node), which has the standby, did not answer; try again")
    }
  }

  package func replicas(on node: NodeID) throws(WarrenError) -> any ReplicaOperations {
    if let replicas = try? operations(on: node, for: "").replicas { return replicas }
    throw WarrenError(.unavailable, "node \(node) cannot be reached; try again")
  }
}

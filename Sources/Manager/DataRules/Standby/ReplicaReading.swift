package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// A standby node's current report about its copy of the data.
package struct ReplicaReading: Sendable {
  package let replica: Replica
  /// The time, by the leader's clock, up to which the replica has all writes.
  package let dataTime: Timestamp
  /// The lease that the primary has given back to the standby's node, if any.
  package var returned: ReturnedLease?
  /// When the standby's node last heard the primary; nil if its present daemon has not.
  package var heardPrimaryAt: Timestamp?
  /// False if the disk of the standby's node is read-only or stalled.
  package var takesWrites = true

  /// - Parameter askedAt: the time before the request was sent, so that a slow answer makes the copy look older.
  package init(_ replica: Replica, askedAt: Timestamp) {
    self.replica = replica
    dataTime = askedAt + replica.age(now: askedAt) * -1
  }

  /// Whether the copy has all writes of the group's primary, which has shut down.
  package func isFinal(in group: StandbyGroup, _ view: StoreView) -> Bool {
    replica.generation == group.generation && view.isFinal(returned, in: group)
  }

  /// Whether a failover to the copy loses no acknowledged write.
  package func isLossless(in group: StandbyGroup, _ view: StoreView) -> Bool {
    isFinal(in: group, view) || group.isInSync(replica)
  }

  /// Whether the group's primary stops writing when its lease ends.
  package func isFenced(in group: StandbyGroup) -> Bool { replica.isFenced && replica.generation == group.generation }
}

extension StoreView {
  /// See `Promotion.isFinal`.
  package func isFinal(_ returned: ReturnedLease?, in group: StandbyGroup) -> Bool {
    Promotion.isFinal(returned, group.leaseTerms, registered: node(group.primary)?.description.startedAt)
  }
}

extension VolumeCopier {
  /// Asks the standby node about its copy of the data. Returns nil if the node has no complete copy.
  /// - Throws: `unavailable` when the node does not answer.
  package func readReplica(of group: StandbyGroup, now: Timestamp) async throws -> ReplicaReading? {
    guard let node = group.standbyNode else { return nil }
    do {
      return try await withDeadline(.seconds(5)) {
        // Ask for the lease first: a copy that is read later is at least as new as the one that came with it.
        let grantor = try await (try? operations(on: node, for: ""))?.leases?.grantorStatus(ofGroup: group.id.rawValue)
        let status = try await replicas(on: node).listReplicas().first { $0.group == group.id.rawValue }
        var reading = status?.replica.map { ReplicaReading($0, askedAt: now) }
        reading?.returned = grantor?.returned
        reading?.heardPrimaryAt = grantor.flatMap { $0.hasHeardPrimary ? now + $0.silence * -1 : nil }
        reading?.takesWrites = status?.unwritableDataIDs.isEmpty == true
        return reading
      }
    } catch is DeadlineExceeded {
      throw WarrenError(.unavailable, "node \(node), which has the standby, did not answer; try again")
    }
  }

  package func replicas(on node: NodeID) throws(WarrenError) -> any ReplicaOperations {
    if let replicas = try? operations(on: node, for: "").replicas { return replicas }
    throw WarrenError(.unavailable, "node \(node) cannot be reached; try again")
  }
}

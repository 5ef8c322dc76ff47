/// A set of volumes and paths that fail over together. One standby node holds a point-in-time copy of the whole set.
package struct StandbyGroup: Hashable, Sendable, Identifiable {
  /// A stored decision to make the standby node the primary. While it exists, no node gets the group's lease.
  package struct Promotion: Hashable, Sendable {
    package var operation: ClusterOperation.ID

    package init(operation: ClusterOperation.ID) { self.operation = operation }
  }

  package struct Failover: Hashable, Sendable {
    package var at: Timestamp
    package var from: NodeID
    package var to: NodeID
    /// The time of the promoted copy; later writes were lost. Nil if no write was lost.
    package var dataTime: Timestamp?

    package init(at: Timestamp, from: NodeID, to: NodeID, dataTime: Timestamp?) {
      self.at = at
      self.from = from
      self.to = to
      self.dataTime = dataTime
    }
  }

  package var id: Identifier<StandbyGroup>
  package var meta = Meta()
  /// The data id of each volume on the primary.
  package var members: [VolumeID: String] = [:]
  /// The strictest standby policy among the group's volumes. The failover mode is forced to `manual` while any
  /// container that writes to the group cannot be cut off from the network (fenced).
  package var policy = StandbyPolicy(failover: .manual)
  package var primary: NodeID
  /// Nil while no node can hold the standby.
  package var standbyNode: NodeID?
  /// Incremented when another node becomes the primary.
  package var epoch: UInt64 = 1
  /// Incremented with each change of the nodes, the members, their data ids, whether the writers have a fence, or
  /// `waitsForStandby`.
  package var generation: UInt64 = 1
  /// The key with which the primary and the standby's node authenticate each other.
  package var sealedKey: [UInt8] = []
  package var promotion: Promotion?
  package var lastFailover: Failover?
  /// The move operation that created this group as a temporary way to transfer data. Nil for a permanent group.
  package var move: ClusterOperation.ID?
  /// The node that held the standby before. It keeps its copy until `standbyNode` has a complete copy.
  package var formerStandby: NodeID?
  /// The volumes' data ids from before the primary changed. A node that still has those directories uses them as the
  /// starting point of its standby copy.
  package var formerMembers: [VolumeID: String] = [:]
  /// The first generation that began after the containers that write the data became healthy; nil until then. A copy
  /// from an earlier generation may hold a half-initialized database, which would never start.
  package var readyGeneration: UInt64? = 0
  /// Whether `readyGeneration` was set while no writer was running, so that the data may not be initialized yet.
  package var isReadyAtRest = false
  package var fault: PrimaryFault?
  /// The round trip between the two nodes when the standby was placed. Measured only with a fence.
  package var roundTrip: Duration?
  /// The start of the primary's daemon, if that has stopped in order. The failover is manual until the next one is up.
  package var stoppedDaemon: Timestamp?
  /// Whether the primary went down in an announced reboot, and has not returned.
  package var hasAwaitedReboot = false
  /// The time of the last `SoundCopy`, until the writers have recovered. It is in the trash once no standby has it.
  package var soundCopy: Timestamp?
  /// Nil unless the data seems to be PostgreSQL's, and both nodes can stream its log.
  package var server: StandbyServer?
  /// The primary's last report to the leader.
  package var commits: CommitState?
  package var unknown = UnknownFields()

  package init(id: Identifier<StandbyGroup>, primary: NodeID) {
    self.id = id
    self.primary = primary
  }

  package var isDistant: Bool { policy.wal != .sync && roundTrip ?? .zero > StandbyPolicy.longestRoundTrip }
  package var volumeIDs: [VolumeID] { members.keys.sorted() }

  /// Whether the database's commits are to wait for the standby server.
  package var waitsForStandby: Bool {
    server != nil && standbyNode != nil && policy.failover.hasFence && policy.wal != .async && !isDistant
  }

  /// Whether the copy has each commit that the primary has acknowledged, and will have until a promotion. The primary
  /// goes on alone once either the leader or the standby's node has stored that, so both have to agree.
  package func isInSync(_ replica: Replica) -> Bool {
    waitsForStandby && replica.generation == generation && replica.isFenced
      && [commits, replica.commits].allSatisfy { $0?.isInSync == true && $0?.generation == generation }
  }

  /// Whether the copy is of the current epoch, and covers all of the group's current data.
  package func isWhole(_ replica: Replica) -> Bool {
    replica.epoch == epoch && replica.dataIDs.isSuperset(of: members.values)
  }

  /// Whether the copy was made after the group's writers first became healthy.
  package func isReady(_ replica: Replica) -> Bool { readyGeneration.map { replica.generation >= $0 } ?? false }
}

package typealias StandbyGroupID = Identifier<StandbyGroup>

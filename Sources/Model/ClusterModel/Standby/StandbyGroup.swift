/// Volumes and paths that are copied to one standby node as of the same moment, and that fail over together.
package struct StandbyGroup: Hashable, Sendable, Identifiable {
  /// The committed intent to promote the standby. No lease is granted while it is set.
  package struct Promotion: Hashable, Sendable {
    package var operation: ClusterOperation.ID

    package init(operation: ClusterOperation.ID) { self.operation = operation }
  }

  package struct Failover: Hashable, Sendable {
    package var at: Timestamp
    package var from: NodeID
    package var to: NodeID
    /// Writes after this time were lost. Nil for a switchover, which loses none.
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
  /// The effective policy, which is the strictest of the volumes' policies. Its failover mode is `manual` while any
  /// writer cannot be fenced.
  package var policy = StandbyPolicy()
  package var primary: NodeID
  /// Nil while no node can hold the standby.
  package var standbyNode: NodeID?
  /// Incremented when another node becomes the primary.
  package var epoch: UInt64 = 1
  /// Incremented with each change of the nodes, the members, their data ids or the failover mode.
  package var generation: UInt64 = 1
  /// The key with which the primary and the standby's node authenticate each other.
  package var sealedKey: [UInt8] = []
  package var promotion: Promotion?
  package var lastFailover: Failover?
  /// The move operation that this group serves, if the group is temporary and exists only to transfer data for a move.
  package var move: ClusterOperation.ID?
  /// The node that held the standby before. It keeps its copy until `standbyNode` has a complete copy.
  package var formerStandby: NodeID?
  /// The volumes' data ids from before the primary changed. A node that still has those directories uses them as the
  /// starting point of its standby copy.
  package var formerMembers: [VolumeID: String] = [:]
  /// The first generation that began after the writers were healthy; nil until then. A copy from an earlier generation
  /// may hold a half-initialized database, which would never start.
  package var readyGeneration: UInt64? = 0
  /// Whether the group became ready while its writers were not running. They may then still have to create their data.
  package var isReadyAtRest = false
  package var fault: PrimaryFault?
  package var unknown = UnknownFields()

  package init(id: Identifier<StandbyGroup>, primary: NodeID) {
    self.id = id
    self.primary = primary
  }

  package var volumeIDs: [VolumeID] { members.keys.sorted() }

  /// Whether the copy is of the current epoch, and covers all of the group's current data.
  package func isWhole(_ replica: Replica) -> Bool {
    replica.epoch == epoch && replica.dataIDs.isSuperset(of: members.values)
  }

  /// Whether the copy was made after the group's writers first became healthy.
  package func isReady(_ replica: Replica) -> Bool { readyGeneration.map { replica.generation >= $0 } ?? false }
}

package typealias StandbyGroupID = Identifier<StandbyGroup>

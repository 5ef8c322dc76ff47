/// Volumes and paths that are copied at one moment to one node, and fail over together.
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
  /// In effect: the strictest of its volumes' policies, but `manual` while a writer cannot be fenced.
  package var policy = StandbyPolicy()
  package var primary: NodeID
  /// Nil while no node can take it.
  package var standbyNode: NodeID?
  /// Grows when another node becomes the primary.
  package var epoch: UInt64 = 1
  /// Grows with each change of the nodes, the members, their data ids or the failover mode.
  package var generation: UInt64 = 1
  /// The key with which its two nodes authenticate each other.
  package var sealedKey: [UInt8] = []
  package var promotion: Promotion?
  package var lastFailover: Failover?
  /// Set if it exists only to carry the data of this move.
  package var move: ClusterOperation.ID?
  /// The node that had the standby before. It keeps its copy until `standbyNode` has a whole one.
  package var formerStandby: NodeID?
  /// The data ids before the primary changed. A node that still has that data starts its replica from it.
  package var formerMembers: [VolumeID: String] = [:]
  /// The first generation after the writers were healthy; nil until then. An earlier copy may show a database that is
  /// only half created, on which it never starts.
  package var readyGeneration: UInt64? = 0
  /// It became ready while its writers did not run. They may yet have to create their data.
  package var isReadyAtRest = false
  package var fault: PrimaryFault?
  package var unknown = UnknownFields()

  package init(id: Identifier<StandbyGroup>, primary: NodeID) {
    self.id = id
    self.primary = primary
  }

  package var volumeIDs: [VolumeID] { members.keys.sorted() }

  /// Whether the copy has all of the group's present data.
  package func isWhole(_ replica: Replica) -> Bool {
    replica.epoch == epoch && replica.dataIDs.isSuperset(of: members.values)
  }

  /// Whether the copy is from after the writers were first healthy.
  package func isReady(_ replica: Replica) -> Bool { readyGeneration.map { replica.generation >= $0 } ?? false }
}

package typealias StandbyGroupID = Identifier<StandbyGroup>

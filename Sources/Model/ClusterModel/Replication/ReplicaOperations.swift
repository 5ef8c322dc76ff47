/// What a manager asks of a node about standbys and moves. See docs/design/copies.md.
package protocol ReplicaOperations: Sendable {
  /// One for each plan that the node has, as either side. It does not wait for a running copy.
  func listReplicas() async throws -> [ReplicaStatus]

  /// On the primary. When it returns, the other node has on its disk a copy that was begun after the call.
  /// - Throws: `unavailable` when the other node does not answer, and `unimplemented` when one of the two lacks rsync.
  func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws

  /// On the standby's node. Turns the replica into volume directories. It can be repeated while the plan exists.
  /// - Returns: the replica that was promoted.
  /// - Throws: `failedPrecondition` without a whole replica of that epoch and that data.
  func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica
}

extension VolumeOperations {
  package var replicas: (any ReplicaOperations)? { nil }
}

package struct ReplicaSync: Hashable, Sendable {
  package var group: String
  /// The nodes wait a few seconds for a plan of at least this generation.
  package var generation: UInt64
  /// Waits until no container writes to the data, so the replica is exact. Otherwise the sync only shortens a final
  /// one, and what it sends may not be fit for promotion.
  package var isFinal: Bool
  /// Compares all files, and repairs those that differ. The primary's `ReplicaStatus` then names them.
  package var verifies = false

  package init(group: String, generation: UInt64, isFinal: Bool) {
    self.group = group
    self.generation = generation
    self.isFinal = isFinal
  }
}

package struct ReplicaPromotion: Hashable, Sendable {
  package var group: String
  /// The epoch that ends.
  package var epoch: UInt64
  /// By the data id on the primary: the record of the new directory, with a new data id.
  package var volumes: [String: VolumeCopy]

  package init(group: String, epoch: UInt64, volumes: [String: VolumeCopy]) {
    self.group = group
    self.epoch = epoch
    self.volumes = volumes
  }
}

/// The calls that a manager makes to a node for standbys and moves. See docs/design/copies.md.
package protocol ReplicaOperations: Sendable {
  /// One status for each standby plan that the node has, as primary or as standby. Does not wait for a running copy.
  func listReplicas() async throws -> [ReplicaStatus]

  /// Called on the primary. Sends a new copy, begun after this call, and returns once the standby's node has it on
  /// disk.
  /// - Throws: `unavailable` when that node does not answer, and `unimplemented` when either node lacks rsync.
  func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws

  /// Called on the standby's node. Turns the standby copy into volume directories. The call is idempotent while the
  /// standby plan exists.
  /// - Returns: the copy that was promoted.
  /// - Throws: `failedPrecondition` if the node has no complete copy of that epoch and that data.
  func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica
}

extension VolumeOperations {
  package var replicas: (any ReplicaOperations)? { nil }
}

package struct ReplicaSync: Hashable, Sendable {
  package var group: String
  /// The minimum generation of the standby plan. The nodes wait a few seconds for such a plan to arrive.
  package var generation: UInt64
  /// Whether this is the final sync, which waits until no container writes to the data and so makes an exact copy.
  /// Earlier syncs only reduce the work of the final one, and their copies may not be safe to promote.
  package var isFinal: Bool
  /// Whether to compare all files and repair those that differ. The primary's `ReplicaStatus` lists the differences.
  package var verifies = false

  package init(group: String, generation: UInt64, isFinal: Bool) {
    self.group = group
    self.generation = generation
    self.isFinal = isFinal
  }
}

package struct ReplicaPromotion: Hashable, Sendable {
  package var group: String
  /// The epoch that the promotion ends.
  package var epoch: UInt64
  /// The record of each new directory, which has a new data id. The keys are the data ids on the primary.
  package var volumes: [String: VolumeCopy]

  package init(group: String, epoch: UInt64, volumes: [String: VolumeCopy]) {
    self.group = group
    self.epoch = epoch
    self.volumes = volumes
  }
}

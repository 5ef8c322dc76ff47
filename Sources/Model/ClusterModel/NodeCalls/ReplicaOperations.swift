/// The calls that a manager makes to a node for standbys and moves. See docs/design/copies.md.
package protocol ReplicaOperations: Sendable {
  /// One status for each standby plan that the node has, as primary or as standby. Does not wait for a running copy.
  func listReplicas() async throws -> [ReplicaStatus]

  /// Called on the primary. When it returns, the standby's node has a copy on disk that was begun after the call.
  /// - Throws: `unavailable` when that node does not answer, and `unimplemented` when either node lacks rsync.
  func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws

  /// Called on the standby's node. Turns the standby copy into volume directories. It is idempotent while the plan
  /// exists.
  /// - Returns: the copy that was promoted.
  /// - Throws: `failedPrecondition` if the node has no complete copy of that epoch and that data.
  func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica
}

extension VolumeOperations {
  package var replicas: (any ReplicaOperations)? { nil }
}

package struct ReplicaSync: Hashable, Sendable {
  package var group: String
  /// The nodes wait a few seconds for a plan of at least this generation.
  package var generation: UInt64
  /// A final sync waits until no container writes to the data, so its copy is exact. Any other sync only shortens the
  /// final one, and its copy may not be fit for promotion.
  package var isFinal: Bool
  /// Compares all files, and repairs those that differ. The primary's `ReplicaStatus` then lists the differences.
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

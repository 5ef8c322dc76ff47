/// The calls that a manager makes to a node for standbys and moves. See docs/design/copies.md.
package protocol ReplicaOperations: Sendable {
  /// The status of each standby group in which this node is the primary or the standby. Never waits for a running sync.
  func listReplicas() async throws -> [ReplicaStatus]

  /// Called on the primary. Starts a new sync to the standby, and returns once the standby has the data on disk.
  /// - Throws: `unavailable` if the standby's node does not answer, and `unimplemented` if either node lacks rsync.
  func syncReplica(_ sync: ReplicaSync, report: @escaping FetchReport) async throws

  /// Called before a promotion on a standby's node that runs 0.8.0. Recovers the copy of a database with the log that
  /// continues it. If that fails, the plain copy remains.
  func replayWAL(ofGroup group: String) async throws

  /// Called on the standby's node. Turns the standby copy into volume directories. The call is idempotent while the
  /// standby plan exists.
  /// - Returns: the copy that was promoted.
  /// - Throws: `failedPrecondition` if the node has no complete copy of the requested volumes from the requested epoch.
  func promoteReplica(_ promotion: ReplicaPromotion) async throws -> Replica
}

extension ReplicaOperations {
  package func replayWAL(ofGroup group: String) async throws {}
}

extension VolumeOperations {
  package var replicas: (any ReplicaOperations)? { nil }
}

package struct ReplicaSync: Hashable, Sendable {
  package var group: String
  /// The lowest version of the standby plan that both nodes must have. They wait a few seconds for it to arrive.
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
  /// The standby group's epoch before this promotion.
  package var epoch: UInt64
  /// Maps the id of each data directory on the primary to the directory to create on the standby, which has a new id.
  package var volumes: [String: VolumeCopy]

  package init(group: String, epoch: UInt64, volumes: [String: VolumeCopy]) {
    self.group = group
    self.epoch = epoch
    self.volumes = volumes
  }
}

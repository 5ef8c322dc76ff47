/// Everything that the two nodes of a standby group need to copy its data and renew its lease, even without managers.
package struct StandbyPlan: Hashable, Sendable, Identifiable {
  package var group: StandbyGroup
  /// The records of the group's members, sorted by id.
  package var volumes: [ClusterVolume]
  package var key: [UInt8]

  package init(group: StandbyGroup, volumes: [ClusterVolume], key: [UInt8]) {
    self.group = group
    self.volumes = volumes
    self.key = key
  }

  package var id: String { group.id.rawValue }
  package var policy: StandbyPolicy { group.policy }
  package var primary: NodeID { group.primary }
  package var standbyNode: NodeID? { group.standbyNode }
  package var epoch: UInt64 { group.epoch }
  package var generation: UInt64 { group.generation }
  package var isPromoting: Bool { group.promotion != nil }
  /// Whether the plan only serves to move data to another node. Such a plan has no lease, and copies only on request.
  package var isTemporary: Bool { group.move != nil }
}

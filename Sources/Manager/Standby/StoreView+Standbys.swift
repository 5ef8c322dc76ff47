package import ClusterModel
import ClusterSecurity
package import ClusterStore

extension StoreView {
  /// The group that keeps this volume's standby; never the temporary one of a move.
  package func standbyGroup(of volume: VolumeID) -> StandbyGroup? {
    standbyGroups.first { $0.move == nil && $0.members[volume] != nil }
  }

  /// Sorted by id.
  package func volumes(of group: StandbyGroup) -> [ClusterVolume] { group.volumeIDs.compactMap(volume) }

  /// The plans of the groups in which the node is the primary or the standby.
  /// - Parameter sent: supplies a key that cannot be opened now. A node deletes the replica of a plan that it loses.
  func standbyPlans(of node: NodeID, sealer: SecretSealer, sent: [StandbyPlan] = []) -> [StandbyPlan] {
    let groups = standbyGroups.filter { $0.primary == node || $0.standbyNode == node }
    return groups.sorted { $0.id < $1.id }.map { stored in
      let opened = try? sealer.keys().open(stored.sealedKey, for: .standbyKey)
      // With a key that no peer has, the node keeps its replica and accepts no connection.
      let key = opened ?? sent.first { $0.group.id == stored.id }?.key ?? SecretSealer.randomKey()
      var group = stored
      group.meta = Meta()
      group.sealedKey = []
      // A volume that has left the primary, or has new data, waits for the group's next generation.
      let records = volumes(of: group).map { volume in
        var record = volume
        record.nodeID = group.primary
        record.dataID = group.members[volume.id] ?? volume.dataID
        record.meta = Meta()
        record.bindings = 0
        return record
      }
      return StandbyPlan(group: group, volumes: records, key: key)
    }
  }
}

extension SecretSealer {
  /// A new value for `StandbyGroup.sealedKey`.
  func newStandbyKey(in view: StoreView) throws -> [UInt8] {
    try keys().shared(in: view).seal(Self.randomKey(), for: .standbyKey)
  }

  fileprivate static func randomKey() -> [UInt8] { (0..<32).map { _ in .random(in: 0...255) } }
}

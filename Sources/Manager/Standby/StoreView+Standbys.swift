package import ClusterModel
import ClusterSecurity
package import ClusterStore
import Orchestration

extension StoreView {
  /// The group that keeps this volume's standby; never the temporary one of a move.
  package func standbyGroup(of volume: VolumeID) -> StandbyGroup? {
    standbyGroups.first { $0.move == nil && $0.members[volume] != nil }
  }

  func outermost(_ record: ClusterVolume) -> ClusterVolume { PathRecords(volumes).outermost(record) }

  /// Sorted by id.
  package func volumes(of group: StandbyGroup) -> [ClusterVolume] { group.volumeIDs.compactMap(volume) }

  var usesStandbys: Bool {
    !standbyGroups.isEmpty || volumes.contains { $0.standby != nil || $0.declaredStandby != nil }
      || services.contains { !$0.spec.standbys.isEmpty }
  }

  /// Whether the primary's data is out of reach, so that the standby may be the only copy.
  func isStranded(_ group: StandbyGroup) -> Bool {
    !isReady(group.primary) || volumes(of: group).contains { $0.hold == .lost }
  }

  /// - Throws: `failedPrecondition` while its standby may be all that is left of the volume.
  func requireNoLastCopy(of volume: ClusterVolume) throws(WarrenError) {
    guard let group = standbyGroup(of: volume.id), let standby = group.standbyNode, isStranded(group) else { return }
    guard node(standby) != nil else { return }
    throw WarrenError(
      .failedPrecondition,
      "the standby on node \(standby) may be the only copy of volume \(volume.name); nothing was changed; "
        + "use it with 'warren volume failover \(volume.name)', "
        + "or give it up with 'warren volume update \(volume.name) --no-standby --force'")
  }

  /// For data that its node has lost. Nil without a standby.
  func lossAdvice(for record: ClusterVolume) -> String? {
    let member = outermost(record)
    guard let group = standbyGroup(of: member.id), let standby = group.standbyNode.flatMap(node) else { return nil }
    return "to use its standby on node \(standby.id), stop Warren on \(group.primary) and run "
      + "'warren volume failover \(member.name)'; to give that up: warren volume update \(member.name) --no-standby"
  }

  /// - Throws: `failedPrecondition` for any volume with a standby, because a node that is up may have lost the data.
  package func requireNoStandby(toRelease volume: ClusterVolume) throws(WarrenError) {
    try requireNoLastCopy(of: volume)
    guard let advice = lossAdvice(for: volume) else { return }
    throw WarrenError(.failedPrecondition, "volume \(volume.name) was not released; \(advice)")
  }

  /// - Throws: `failedPrecondition` when the node may have the only copy of a volume, unless that is forced.
  package func standbyNotes(forRemovalOf node: NodeID, force: Bool) throws(WarrenError) -> [String] {
    let groups = standbyGroups.filter { $0.move == nil && $0.standbyNode != nil }
    let copied = groups.filter { $0.standbyNode == node }.flatMap(volumes(of:))
    for volume in copied where !force { try requireNoLastCopy(of: volume) }
    let own = groups.filter { $0.primary == node }.flatMap(volumes(of:)).map(\.name)
    let way = "by themselves with 'auto', or else with 'warren volume failover'; \(StandbyPolicy.lossWarning)"
    var notes = own.isEmpty ? [] : ["but \(own.abridgedList) can fail over, \(way)"]
    if !copied.isEmpty {
      notes.append("these have no standby until another node has a copy: \(copied.map(\.name).abridgedList)")
    }
    return notes
  }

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

package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

extension StoreView {
  package var onlyManager: ClusterNode? {
    let managers = nodes.filter(\.holdsLog)
    return managers.count == 1 ? managers.first : nil
  }

  /// The standby group that contains the volume. Ignores the temporary groups that volume moves use.
  package func standbyGroup(of volume: VolumeID) -> StandbyGroup? {
    standbyGroups.first { $0.move == nil && $0.members[volume] != nil }
  }

  package func outermost(_ record: ClusterVolume) -> ClusterVolume { PathRecords(volumes).outermost(record) }

  /// The group's volumes, sorted by id.
  package func volumes(of group: StandbyGroup) -> [ClusterVolume] { group.volumeIDs.compactMap(volume) }

  package var usesStandbys: Bool {
    !standbyGroups.isEmpty || volumes.contains { $0.standby != nil || $0.declaredStandby != nil }
      || services.contains(where: \.spec.asksForStandby)
  }

  /// False while a manager runs 0.8.0, whose copy of the store would say `manual` instead.
  package var storesLosslessFailover: Bool { logHolders.allSatisfy { $0.description.featureLevel >= .release09 } }

  /// Whether the node with the data is up, and can serve it.
  package func hasPrimary(_ group: StandbyGroup) -> Bool {
    guard let primary = node(group.primary), primary.state == .ready else { return false }
    return group.fault == nil || group.fault?.kind == .shutdown && !primary.isRebooting
  }

  /// Why the group's primary is unavailable, as a phrase to follow the node's name, such as `is down`.
  package func outage(of group: StandbyGroup) -> String {
    if node(group.primary) == nil { return "was removed" }
    return (isReady(group.primary) ? group.fault?.text : nil) ?? "is down"
  }

  /// Whether the primary's data is out of reach, so that the standby may be the only copy.
  func isStranded(_ group: StandbyGroup) -> Bool {
    !hasPrimary(group) || volumes(of: group).contains { $0.hold == .lost }
  }

  /// Advice to fail over, which replaces the usual advice to abandon the data. Nil if the data has no standby.
  package func failoverAdvice(for record: ClusterVolume) -> String? {
    let member = outermost(record)
    guard standbyGroup(of: member.id)?.standbyNode != nil else { return nil }
    return "to use its standby, run: warren volume failover \(member.argument)"
  }
}

/// Refuses commands that could discard the last copy of a volume's data.
package enum StandbyGuards {
  /// - Throws: `failedPrecondition` while the volume's standby may be its only remaining copy.
  static func requireNoLastCopy(of volume: ClusterVolume, in view: StoreView) throws(WarrenError) {
    guard let group = view.standbyGroup(of: volume.id), let standby = group.standbyNode, view.isStranded(group),
      view.node(standby) != nil, !view.volumes(of: group).needNoCopy
    else { return }
    throw WarrenError(
      .failedPrecondition,
      "the standby on node \(standby) may be the only copy of volume \(volume.name); nothing was changed; "
        + "use it with 'warren volume failover \(volume.name)', "
        + "or give it up with 'warren volume update \(volume.name) --no-standby --force'")
  }

  /// Advice on using the standby of data that is missing on its node. Nil if the data has no standby.
  static func lossAdvice(for record: ClusterVolume, in view: StoreView) -> String? {
    let member = view.outermost(record)
    guard member.shared == nil, let group = view.standbyGroup(of: member.id),
      let standby = group.standbyNode.flatMap(view.node)
    else {
      return nil
    }
    return "to use its standby on node \(standby.id), shut \(group.primary) down and run "
      + "'warren volume failover \(member.name)'; to give that up: warren volume update \(member.name) --no-standby"
  }

  /// - Throws: `failedPrecondition` if the volume has a standby. Even a primary that is up may have lost the original.
  package static func requireNoStandby(toRelease volume: ClusterVolume, in view: StoreView) throws(WarrenError) {
    try requireNoLastCopy(of: volume, in: view)
    guard let advice = lossAdvice(for: volume, in: view) else { return }
    throw WarrenError(.failedPrecondition, "volume \(volume.name) was not released; \(advice)")
  }

  /// - Throws: `failedPrecondition` when the node may have the only copy of a volume, unless the removal is forced.
  package static func standbyNotes(
    forRemovalOf node: NodeID, force: Bool, in view: StoreView
  ) throws(WarrenError) -> [String] {
    let groups = view.standbyGroups.filter { $0.move == nil && $0.standbyNode != nil }
    let copied = groups.filter { $0.standbyNode == node }.flatMap(view.volumes(of:))
    for volume in copied where !force { try requireNoLastCopy(of: volume, in: view) }
    let waiting = groups.filter { $0.formerStandby == node }.flatMap(view.volumes(of:)).map(\.name)
    guard force || waiting.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "node \(node) has the only whole standby of \(waiting.abridgedList); nothing was changed; "
          + "wait until 'warren status' no longer lists that, or use --force")
    }
    let own = groups.filter { $0.primary == node }.flatMap(view.volumes(of:))
    let loss = own.needNoCopy ? "" : "; \(StandbyPolicy.lossWarning)"
    let way = "by themselves with 'auto', or else with 'warren volume failover'\(loss)"
    var notes = own.isEmpty ? [] : ["but \(own.map(\.name).abridgedList) can fail over, \(way)"]
    if !copied.isEmpty {
      notes.append("these have no standby until another node has a copy: \(copied.map(\.name).abridgedList)")
    }
    return notes
  }
}

import ClusterModel
import ClusterStore
import DataRules
import Orchestration

/// Updates each standby group from the nodes' reports. It records any fault that keeps the primary from serving its
/// data. After the standby has moved to a new node, it also decides whether to rely on the new or the former copy.
struct StandbyWatch {
  let reports: [StandbyGroupID: ReplicaReport]
  let now: Timestamp

  func apply(to transaction: inout StoreTransaction) throws {
    for old in transaction.view.standbyGroups where old.move == nil && old.promotion == nil {
      let view = transaction.view
      let report = reports[old.id] ?? ReplicaReport()
      var group = old
      if view.isReady(group.primary) {
        let kind = fault(of: group, report, in: view)
        if kind != group.fault?.kind { group.fault = kind.map { PrimaryFault($0, since: now) } }
      }
      if let primary = view.node(group.primary) { noteReboot(of: primary, in: &group) }
      if let trip = report.roundTrip { note(roundTrip: trip, in: &group) }
      if let time = report.replica?.soundAt, time != group.soundCopy,
        !StandbyPlacement(view.volumes(of: group), in: view).doWritersSeemWell(now: now)
      {
        group.soundCopy = time
      }
      followCopies(of: &group, report, in: view)
      if group != old { try transaction.put(group) }
    }
  }

  private func noteReboot(of primary: ClusterNode, in group: inout StandbyGroup) {
    if primary.state == .ready {
      if !primary.isExpectedBack { group.hasAwaitedReboot = false }
    } else if primary.isRebooting, group.policy.failover == .auto {
      group.hasAwaitedReboot = true
    }
  }

  /// The first measurement decides. But a busy machine makes a round trip seem longer, so a short one corrects that.
  private func note(roundTrip trip: Duration, in group: inout StandbyGroup) {
    let waited = group.waitsForStandby
    let isFirst = group.roundTrip == nil && group.policy.failover.hasFence
    if isFirst || group.isDistant && trip <= StandbyPolicy.longestRoundTrip { group.roundTrip = trip }
    if group.waitsForStandby != waited { group.generation += 1 }
  }

  private func fault(of group: StandbyGroup, _ report: ReplicaReport, in view: StoreView) -> PrimaryFault.Kind? {
    guard let primary = view.node(group.primary) else { return nil }
    // `FailoverLoop` finds this fault.
    if group.fault?.kind == .shutdown, primary.isRebooting { return .shutdown }
    if hasStalledAlone(primary, of: group, report, in: view) { return .disk }
    if let unwritable = report.unwritableDataIDs {
      let volumes = view.volumes(of: group).filter { unwritable.contains($0.dataID) }
      // Data that services only read may be on a read-only file system by design.
      if !volumes.isEmpty, volumes.contains(where: DataGraph(view).isWritten) { return .disk }
    } else if group.fault?.kind == .disk {
      return .disk
    }
    if !primary.runtimeProblem.isEmpty { return .runtime }
    return group.standbyNode.flatMap(view.node).map { isCutOff(primary, from: $0, in: view) } == true ? .mesh : nil
  }

  /// Whether a disk that the group's services write to has stalled, and the standby's disks have not. Both nodes may
  /// use one storage server, and a failover would then lose writes for nothing.
  private func hasStalledAlone(
    _ primary: ClusterNode, of group: StandbyGroup, _ report: ReplicaReport, in view: StoreView
  ) -> Bool {
    let stalled = Set(primary.stalledDisks.flatMap(\.services))
    guard !stalled.isEmpty, group.standbyNode != nil,
      report.hasAnswered ? !report.isStandbyUnwritable : group.fault?.kind == .disk
    else { return false }
    return StandbyPlacement(view.volumes(of: group), in: view).services.contains { stalled.contains($0.spec.name) }
  }

  /// Whether the primary has lost its network. A broken link between primary and standby does not show which of them is
  /// at fault, so a third node must confirm that it reaches the standby.
  private func isCutOff(_ primary: ClusterNode, from standby: ClusterNode, in view: StoreView) -> Bool {
    let peers = view.nodes.filter { $0.id != primary.id && $0.isWorker && $0.state == .ready && !$0.blocks.isEmpty }
    guard standby.state == .ready, standby.faults?.isMeshDown != true, !peers.contains(where: primary.reaches) else {
      return false
    }
    return primary.faults?.isMeshDown == true || peers.contains { $0.id != standby.id && $0.reaches(standby) }
  }

  /// Forgets the former standby once the new standby's copy is complete. If the primary is lost before then, switches
  /// back to the former standby.
  private func followCopies(of group: inout StandbyGroup, _ report: ReplicaReport, in view: StoreView) {
    if let replica = report.replica, group.isWhole(replica), view.isReady(group.standbyNode) {
      if group.isReady(replica) || report.formerReplica.map(group.isReady) == false { group.formerStandby = nil }
      group.formerMembers = [:]
      return
    }
    if group.formerStandby.flatMap(view.node) == nil { group.formerStandby = nil }
    guard !view.hasPrimary(group), view.isReady(group.formerStandby), report.formerReplica?.epoch == group.epoch,
      report.hasAnswered || !view.isReady(group.standbyNode)
    else { return }
    group.standbyNode = group.formerStandby.take()
    group.roundTrip = nil
    group.generation += 1
  }
}

extension ClusterNode {
  fileprivate func reaches(_ other: ClusterNode) -> Bool {
    let ends = [(faults, other.id), (other.faults, id)]
    return !ends.contains { faults, peer in
      faults?.isMeshDown == true || faults?.unreachablePeers.contains(peer) == true
    }
  }
}

package import ClusterModel
package import ClusterStore
package import DataRules
import ManagerCore

/// What a failover of one standby group would do now. Pure.
package struct FailoverPlan: Sendable {
  package let group: StandbyGroup
  /// The group's volumes, sorted by name.
  package let volumes: [ClusterVolume]
  package let target: NodeID
  /// Whether the primary is still up. If so, the roles can be swapped without losing any writes.
  package let isSwitchover: Bool
  private let view: StoreView

  /// The volumes whose data the standby's copy replaces. The others are on shared storage.
  var copied: [ClusterVolume] { volumes.filter { $0.shared == nil } }

  /// How much two readings of the same copy's timestamp may differ, given network delay and the leaders' clock skew.
  private static let timeTolerance = Duration.seconds(5)

  /// How long a node is silent before it is stored as down.
  private static let silenceBeforeDown = Duration.seconds(10)

  /// - Throws: `failedPrecondition` saying why the standby cannot take over.
  package init(_ group: StandbyGroup, in view: StoreView) throws(WarrenError) {
    if let obstacle = Self.obstacle(to: group, in: view) { throw Self.refusal(view.volumes(of: group), obstacle) }
    self.group = group
    volumes = view.volumes(of: group).sorted(on: \.name)
    target = group.standbyNode ?? group.primary
    isSwitchover = view.hasPrimary(group)
    self.view = view
  }

  /// - Throws: `failedPrecondition` if the standby cannot take over, or the request no longer fits the situation.
  init(_ request: FailoverRequest, in view: StoreView) throws(WarrenError) {
    guard let group = view.standbyGroups[StandbyGroupID(request.group)], group.epoch == request.epoch else {
      throw WarrenError(
        .failedPrecondition, "the volume has changed its node or lost its standby meanwhile; see: warren volume list")
    }
    try self.init(group, in: view)
    if isSwitchover == request.isSwitchover { return }
    throw refusal(
      isSwitchover
        ? "node \(group.primary) is back, so no write has to be lost; 'warren volume failover' now switches over"
        : "node \(group.primary) \(group.fault?.text ?? "went down"); "
          + "run 'warren volume failover' again to see what would be lost")
  }

  package static func obstacle(to group: StandbyGroup, in view: StoreView) -> String? {
    if view.cluster?.verifiesData == true { return "the cluster was restored, and is still looking for its data" }
    guard let target = group.standbyNode else { return "no node has its standby" }
    let volumes = view.volumes(of: group)
    if let node = view.awaitedNodes.first(where: { $0 != group.primary }), volumes.contains(where: view.isOpen) {
      return "the cluster was restored, and node \(node) may have newer data; connect or remove it first"
    }
    if volumes.isEmpty || volumes.contains(where: { $0.nodeID != group.primary || $0.dataID != group.members[$0.id] }) {
      return "its data has been replaced, and the standby has no copy of that"
    }
    guard view.isReady(target) else { return "node \(target), which has its standby, is down" }
    // A switchover stops the primary's tasks, which could not start there again if it then failed.
    let hosts = view.hasPrimary(group) ? [target, group.primary] : [target]
    if let obstacle = OutdatedNodes.obstacle(toUsing: hosts, in: view) { return obstacle }
    if view.node(group.primary)?.isExpectedBack == true { return "node \(group.primary) is given a moment to return" }
    let placement = StandbyPlacement(volumes, in: view)
    if view.hasPrimary(group) { return placement.obstacleToServing(on: target) }
    // With the primary lost, check less strictly: recovering part of the data, or using a drained node, is better than
    // not failing over.
    let isDrained = view.node(target)?.drainedByAdministrator == true
    return isDrained ? placement.lastingObstacle(on: target) : placement.obstacle(on: target)
  }

  /// Warnings that the operator should see before confirming a loss of writes.
  package func warnings(about reading: ReplicaReading?, in view: StoreView) -> [String] {
    guard let reading, !isSwitchover else { return [] }
    var texts: [String] = []
    if copied.count < volumes.count, !reading.isFenced(in: group) {
      texts.append("Nothing stops the writers on node \(group.primary). Unless it is off, the data gets two writers.")
    }
    if !copied.isEmpty, !group.isReady(reading.replica) {
      texts.append("The standby is from before its services were first healthy, so they may not start on it.")
    }
    if let obstacle = StandbyPlacement(volumes, in: view).hardwareObstacle(on: target) {
      texts.append("A service will not start: \(obstacle).")
    }
    if let shortage = FailoverRoom.shortage(of: group, in: view, now: reading.dataTime) {
      texts.append("A service will not start: \(shortage.text).")
    }
    if view.node(target)?.availability == .drain { texts.append("Node \(target) is drained, and will be activated.") }
    return texts
  }

  /// - Parameter reading: the standby node's report on its copy. Not needed if the primary is still up.
  /// - Throws: `failedPrecondition` if the primary is lost and the standby has no copy of the current data.
  package func request(with reading: ReplicaReading?) throws(WarrenError) -> FailoverRequest {
    var request = FailoverRequest(group: group.id.rawValue, epoch: group.epoch)
    if isSwitchover { return request }
    guard let reading, reading.replica.epoch == group.epoch,
      !reading.replica.dataIDs.isDisjoint(with: volumes.map(\.dataID))
    else {
      throw refusal(
        "node \(target) has no full copy of the data; bring node \(group.primary) back, "
          + "look for earlier data with 'warren volume list --deleted', or use 'warren backup restore'")
    }
    request.dataTime = reading.dataTime
    request.emptyVolumes = copied.filter { !reading.replica.dataIDs.contains($0.dataID) }.map(\.name)
    request.isLossless = request.emptyVolumes.isEmpty && (copied.isEmpty || reading.isLossless(in: group, view))
    if let primary = view.node(group.primary), primary.state == .down, let downAt = primary.downAt {
      request.lastSeenAt = max(downAt + Self.silenceBeforeDown * -1, reading.heardPrimaryAt ?? .epoch, reading.dataTime)
    }
    return request
  }

  /// Why only an operator who knows that the primary's machine is off may fail over; nil if its writers have stopped,
  /// or will stop by themselves.
  package func refusalUnlessOff(with reading: ReplicaReading?) -> WarrenError? {
    if view.isReady(group.primary) { return nil }
    if let reading, reading.isFenced(in: group) || reading.isFinal(in: group, view) { return nil }
    return refusal(
      "it has no fence, so node \(group.primary) may still take writes; "
        + "turn that machine off, then run the command with --machine-is-off")
  }

  /// - Returns: the request, with the time up to which the standby has all writes now.
  /// - Throws: `failedPrecondition` if more writes would be lost than the operator accepted.
  func confirm(_ accepted: FailoverRequest, with reading: ReplicaReading?) throws(WarrenError) -> FailoverRequest {
    var current = try request(with: reading)
    current.isAutomatic = accepted.isAutomatic
    // The replay of a log by 0.8.0 can fail. The copy is then older than it seemed, but may still be young enough.
    let isWithinLimit = accepted.isAutomatic && reading.map { $0.replica.age <= group.policy.maxLoss } == true
    if let time = current.dataTime, let oldest = accepted.dataTime,
      time + Self.timeTolerance >= oldest || isWithinLimit,
      current.emptyVolumes == accepted.emptyVolumes, current.isLossless || !accepted.isLossless
    {
      return current
    }
    let age = current.dataTime.map { ": it has the data as of \($0.inWholeSeconds)" } ?? ""
    throw refusal("its standby is not the one that was confirmed\(age); run 'warren volume failover' again")
  }

  private func refusal(_ reason: String) -> WarrenError { Self.refusal(volumes, reason) }

  private static func refusal(_ volumes: [ClusterVolume], _ reason: String) -> WarrenError {
    WarrenError(.failedPrecondition, "volume \(volumes.map(\.name).abridgedList) cannot fail over; \(reason)")
  }

  /// Starts a failover. If the primary is lost, this also marks the standby group as being promoted, which ends the
  /// primary's lease.
  /// - Returns: the id of the new operation, or of the failover that is already under way.
  package static func start(
    _ request: FailoverRequest, of name: String, in transaction: inout StoreTransaction
  ) throws -> OperationID {
    let view = transaction.view
    if let running = view.unfinishedFailover(of: StandbyGroupID(request.group)) { return running.id }
    let plan = try FailoverPlan(request, in: view)
    var operation = ClusterOperation(id: .random(), .failOver(request), subject: name)
    operation.targetNode = plan.target
    operation.volumes = plan.volumes.map(\.name)
    var group = plan.group
    if plan.isSwitchover {
      for volume in plan.volumes { try volume.requireUnlocked() }
      try VolumeLocks.requireNoRun(using: plan.volumes, toBe: "switched over", in: view)
      try Operations.requireNone(copying: operation.volumes, in: view)
    } else {
      group.promotion = StandbyGroup.Promotion(operation: operation.id)
    }
    if let primary = view.node(group.primary) { try transaction.check(primary) }
    try transaction.put(group)
    return try Operations.start(operation, in: &transaction)
  }
}

extension StoreView {
  package func findStandbyGroup(of volume: ClusterVolume) throws(WarrenError) -> StandbyGroup {
    if let group = standbyGroup(of: outermost(volume).id) { return group }
    let advice =
      volume.standby == nil
      ? "give it one with 'warren volume update \(volume.name) --standby'" : "see: warren volume inspect \(volume.name)"
    throw WarrenError(
      .failedPrecondition, "volume \(volume.name) has no standby; \(volume.obstacleToStandby ?? advice)")
  }

  package func unfinishedFailover(of group: StandbyGroupID) -> ClusterOperation? {
    operations.first { !$0.isFinished && $0.failover?.group == group.rawValue }
  }
}

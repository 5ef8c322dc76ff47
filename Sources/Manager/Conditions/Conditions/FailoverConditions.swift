import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Protection

/// Reports failovers that have lost writes, and needed failovers that have not started.
enum FailoverConditions {
  /// The kind of condition for a completed failover. It reports an event, so alerts are sent without the usual delay.
  static let failedOver = "failed-over"
  /// The kind of the news that a reboot's failover has turned a path into a volume.
  static let pathMoved = "path-moved"
  /// How long a failover is reported: long enough that a failover at night is still shown the next day.
  private static let shownFor = Duration.seconds(24 * 3600)

  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let superseded = inputs.view.volumes.filter { $0.kind == .superseded && $0.disposal == nil }.sorted(on: \.name)
    return Dictionary(grouping: superseded, by: \.superseded?.at).values.compactMap { loss(of: $0, inputs) }
      + inputs.view.groupsWithoutPrimary.compactMap { waiting($0, inputs) }
      + inputs.view.standbyGroups.compactMap { liftedFence(of: $0, inputs) }
      + inputs.view.operations.compactMap { convertedPath(by: $0, inputs) }
  }

  private static func liftedFence(of group: StandbyGroup, _ inputs: ConditionInputs) -> Condition? {
    let volumes = inputs.view.volumes(of: group)
    guard group.stoppedDaemon != nil, inputs.view.node(group.primary) != nil, let name = volumes.map(\.name).min()
    else { return nil }
    var condition = Condition(
      "fence-lifted", .warning, ConditionSubject("volume", name), since: group.meta.updatedAt,
      summary: "Warren was stopped on node \(group.primary), so volume \(name) has no fence, is not copied, "
        + "and does not fail over by itself",
      nextStep: "start Warren on that node")
    condition.nodes = [group.primary]
    condition.stacks = stacks(of: volumes)
    return condition
  }

  /// A reboot's failover is no fault, but the owner has to learn that a directory no longer gets the writes.
  private static func convertedPath(by operation: ClusterOperation, _ inputs: ConditionInputs) -> Condition? {
    guard let failover = operation.failover, failover.isLossless, failover.isAutomatic,
      inputs.now - operation.meta.createdAt < shownFor,
      let finding = operation.findings.first(where: { $0.kind == .dataLeftBehind })
    else { return nil }
    return Condition(
      pathMoved, .warning, ConditionSubject("volume", operation.subject), incident: operation.id.rawValue,
      since: operation.meta.createdAt, summary: "after a reboot, \(finding.text)",
      nextStep: "point whatever else reads that directory at the new place; see: warren volume list")
  }

  /// - Parameter records: the old primary's volumes, which a single failover replaced with their standby copies.
  private static func loss(of records: [ClusterVolume], _ inputs: ConditionInputs) -> Condition? {
    guard let old = records.first, let event = old.superseded, inputs.now - event.at < shownFor else { return nil }
    let names = records.compactMap(\.superseded?.volume)
    let recovery = records.map { $0.isPath ? "look in \($0.path) there" : "run 'warren volume export \($0.name) FILE'" }
      .joined(separator: ", and ")
    let loss = DurationText.format((event.lastSeenAt ?? event.at) - event.dataTime)
    let end = event.lastSeenAt == nil ? "earlier" : "before that node's last sign of life"
    var condition = Condition(
      failedOver, .warning, ConditionSubject("volume", event.volume),
      incident: "\(failedOver)-\(event.at.inWholeSeconds)", since: event.at,
      summary: "volume \(names.abridgedList) failed over from node \(old.nodeID ?? "") with its data as of "
        + "\(event.dataTime.inWholeSeconds), \(loss) \(end); "
        + "later writes are lost" + (records.contains(where: \.isPath) ? "; its path is now a volume" : ""),
      nextStep: "to recover them when that node is back, \(recovery); "
        + "then: warren volume delete \(records.map(\.name).joined(separator: " "))")
    condition.stacks = stacks(of: names.compactMap(inputs.view.volume(named:)))
    return condition
  }

  private static func waiting(_ group: StandbyGroup, _ inputs: ConditionInputs) -> Condition? {
    let view = inputs.view
    let volumes = view.volumes(of: group)
    guard let name = volumes.map(\.name).min() else { return nil }
    let isRunning = view.unfinishedFailover(of: group.id) != nil
    let obstacle = FailoverPlan.obstacle(to: group, in: view) ?? inputs.failoverObstacles[group.id]
    let mode = group.policy.failover.hasFence ? "its standby is being checked" : "its failover is manual"
    let node = view.node(group.primary)
    var condition = Condition(
      "not-failed-over", .critical, ConditionSubject("volume", name),
      since: group.fault?.since ?? node?.meta.updatedAt ?? inputs.now,
      summary: "volume \(name) is on node \(group.primary), which \(view.outage(of: group)), "
        + (isRunning ? "and is failing over" : "and has not failed over: \(obstacle ?? mode)"),
      nextStep: isRunning
        ? "warren operation list" : "bring the node back, or see what would be lost: warren volume failover \(name)")
    condition.nodes = [group.primary]
    condition.stacks = stacks(of: volumes)
    return condition
  }

  private static func stacks(of volumes: [ClusterVolume]) -> [String] {
    volumes.flatMap(\.lastUsers).map(\.stack).filter { !$0.isEmpty }
  }
}

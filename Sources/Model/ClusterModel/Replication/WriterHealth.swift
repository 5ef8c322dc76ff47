/// The worst state among the tasks that write to a standby group's data, as their own node sees it.
package enum WriterHealth: Int, Comparable, Codable, Sendable {
  case healthy
  /// A writer is stopped, or there is none.
  case atRest
  case starting
  /// A writer has been unhealthy or has crashed, and the writers have not been healthy for `recoveryTime` since.
  case failing

  /// How long a task without a health check has to run to count as healthy.
  package static let startupTime = Duration.seconds(10)
  /// How long writers have to be healthy after a failure. A wrapper script or a database's recovery may take minutes
  /// to reach the damage again.
  package static let recoveryTime = CrashStreak.window

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// Follows the writers of a standby group on its primary. It remembers a failure, because the tasks forget that when
/// they are stopped or deleted.
package struct WriterWatch: Sendable {
  /// A task that waits longer for its start counts as stopped, so that the second tree does not fall behind unnoticed.
  private static let longestStart = Duration.seconds(600)

  /// The last time since a failure at which not all writers were healthy. Nil once they have recovered.
  private var troubledAt: Timestamp?

  package init() {}

  /// - Parameters:
  ///   - tasks: the primary's tasks, with those that have ended.
  ///   - now: by the primary's clock.
  package mutating func look(at plan: StandbyPlan, among tasks: [ClusterTask], now: Timestamp) -> WriterHealth {
    let writers = tasks.filter { $0.run == nil && $0.writes(toAnyOf: plan.volumes) }
    let slots = Dictionary(grouping: writers) { "\($0.serviceID) \($0.slot)" }
    // Without a check, only time shows that a start has succeeded. Waiting for one interval costs one copy at most.
    let startup = min(max(plan.policy.interval, WriterHealth.startupTime), WriterHealth.recoveryTime)
    let worst = slots.values.compactMap { Self.health(ofSlot: $0.map(\.status), startup: startup, now: now) }.max()
    if worst == .failing || troubledAt != nil && worst != .healthy { troubledAt = now }
    // The tasks' exits count too, because this daemon may have started after a crash.
    let crashes = writers.filter { $0.status.state <= .failed }.compactMap(\.status.lastExit).filter(\.isCrash)
    troubledAt = (crashes.map(\.at) + [troubledAt].compactMap(\.self))
      .filter { (.zero..<WriterHealth.recoveryTime).contains(now - $0) }.max()
    return troubledAt == nil ? worst ?? .atRest : .failing
  }

  /// Nil for a slot that has left the node or the data.
  private static func health(ofSlot slot: [TaskStatus], startup: Duration, now: Timestamp) -> WriterHealth? {
    let ended = slot.filter(\.state.isTerminal).max { $0.since < $1.since }
    guard let status = slot.filter({ !$0.state.isTerminal }).max(by: { $0.since < $1.since }) ?? ended,
      status.state <= .failed
    else { return nil }
    let isHealthy = status.health.map { $0.state == .healthy } ?? (now - status.since >= startup)
    // A task that replaces a failed one has no exit of its own yet.
    let hasCrashed = status.lastExit?.isCrash ?? (ended?.state == .failed)
    if status.state == .running && isHealthy || status.state == .complete { return .healthy }
    if hasCrashed && status.state != .stopping { return .failing }
    if status.isStopped { return .atRest }
    if status.health?.state == .unhealthy { return .failing }
    return now - status.since < longestStart ? .starting : .atRest
  }
}

extension ClusterTask {
  fileprivate func writes(toAnyOf records: [ClusterVolume]) -> Bool {
    (allVolumes(imageVolumes: status.anonymousVolumes) + paths).contains { binding in
      spec.container.mount(at: binding.target)?.readOnly != true
        && records.contains { $0.dataID == binding.dataID || $0.isPath && binding.path.isWithin($0.path) }
    }
  }
}

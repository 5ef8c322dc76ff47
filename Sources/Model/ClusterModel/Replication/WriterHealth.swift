/// The worst state among the tasks that write to a standby group's data, as their own node sees it.
package enum WriterHealth: Int, Comparable, Codable, Sendable {
  case healthy
  /// A writer is stopped, or there is none.
  case atRest
  case starting
  /// A writer is unhealthy, or has crashed and not been healthy since.
  case failing

  /// How long a task without a health check has to run to count as healthy.
  package static let startupTime = Duration.seconds(10)
  /// A task that waits longer for its start counts as stopped, so that the second tree does not fall behind unnoticed.
  private static let longestStart = Duration.seconds(600)

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }

  /// - Parameters:
  ///   - tasks: the primary's tasks, with those that have ended.
  ///   - now: by the primary's clock.
  package init(of plan: StandbyPlan, among tasks: [ClusterTask], now: Timestamp) {
    let writers = tasks.filter { $0.run == nil && $0.writes(toAnyOf: plan.volumes) }
    let slots = Dictionary(grouping: writers) { "\($0.serviceID) \($0.slot)" }
    self = slots.values.compactMap { Self(slot: $0.map(\.status), now: now) }.max() ?? .atRest
  }

  /// Nil for a slot that has left the node or the data.
  private init?(slot: [TaskStatus], now: Timestamp) {
    let ended = slot.filter(\.state.isTerminal).max { $0.since < $1.since }
    guard let status = slot.filter({ !$0.state.isTerminal }).max(by: { $0.since < $1.since }) ?? ended,
      status.state <= .failed
    else { return nil }
    let isHealthy = status.health.map { $0.state == .healthy } ?? (now - status.since >= Self.startupTime)
    // A task that replaces a failed one has no exit of its own yet.
    let hasCrashed = status.lastExit?.isCrash ?? (ended?.state == .failed)
    if status.state == .running && isHealthy || status.state == .complete {
      self = .healthy
    } else if status.isStopped {
      self = .atRest
    } else if hasCrashed && status.state != .stopping || status.health?.state == .unhealthy {
      self = .failing
    } else {
      self = now - status.since < Self.longestStart ? .starting : .atRest
    }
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

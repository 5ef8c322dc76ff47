/// What `stop`, `start` and `restart` have asked of a service's containers. Its tasks stay, with their image, address,
/// logs and files.
package struct ServiceControl: Hashable, Sendable {
  package enum Action: Sendable { case stop, start, restart, kill }

  package var isStopped = false
  /// Grows with each stop and restart. A container of another generation has to stop.
  package var generation: UInt64 = 0
  /// Of that stop, in place of the service's own.
  package var grace: Duration?
  /// That stop is a SIGKILL.
  package var kills = false

  package init() {}
}

extension ClusterService {
  package mutating func request(_ action: ServiceControl.Action, grace: Duration? = nil) {
    control.isStopped = action == .stop || action == .kill
    control.kills = action == .kill
    if action != .start {
      control.generation += 1
      control.grace = grace
    }
    // There is no order to keep.
    if waitsToStart || action == .kill { appliedControl = control }
  }
}

extension TaskStatus {
  /// Whether its node has done what `control` asks.
  package func follows(_ control: ServiceControl) -> Bool {
    state.isTerminal || (control.isStopped ? isStopped : !isStopped && controlGeneration == control.generation)
  }

  package var wasStoppedOnRequest: Bool { lastExit?.cause == .stoppedOnRequest }
}

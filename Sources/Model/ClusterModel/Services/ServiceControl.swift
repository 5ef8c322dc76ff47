/// The state that `stop`, `start` and `restart` have requested for a service's containers. These commands keep the
/// tasks, with their image, address, logs and files.
package struct ServiceControl: Hashable, Sendable {
  package enum Action: Sendable { case stop, start, restart, kill }

  package var isStopped = false
  /// Incremented by each stop and restart. The worker stops any container that was created with a different value.
  package var generation: UInt64 = 0
  /// The grace period of the latest stop or restart. If nil, the service's own grace period applies.
  package var grace: Duration?
  /// Whether the latest stop uses SIGKILL.
  package var kills = false
  /// The signal of the latest stop or restart. If empty, the container's own stop signal applies.
  package var signal = ""
  /// Whether the latest restart waits until the service's dependencies are updated.
  package var awaitsUpdates = false

  package init() {}

  /// Whether the service was created without being started, as by `docker create`. Unlike a service that was stopped,
  /// it gets its tasks, so that files can be copied from and to their containers.
  package var isOnlyCreated: Bool { isStopped && generation == 0 }

  /// Validates the grace period and the signal of a request to stop.
  package static func validate(grace: Duration?, signal: String) throws(WarrenError) {
    if let grace, grace < .zero || grace > .seconds(24 * 3600) {
      throw WarrenError(.invalidArgument, "the stop timeout is out of range; nothing was changed; use 0s to 24h")
    }
    if !signal.isEmpty, !LinuxNames.isSignal(signal) {
      throw WarrenError(.invalidArgument, "unknown signal \(signal.quoted); use for example SIGINT")
    }
  }
}

extension ClusterService {
  package mutating func request(_ action: ServiceControl.Action, grace: Duration? = nil, signal: String = "") {
    control.isStopped = action == .stop || action == .kill
    control.kills = action == .kill
    if action != .start {
      control.generation += 1
      control.grace = grace
      control.signal = signal
      control.awaitsUpdates = false
    }
    // Other requests wait for their turn in dependency order. A kill does not, nor does a service that never started.
    if waitsToStart || action == .kill { appliedControl = control }
  }
}

extension TaskStatus {
  /// Whether this status shows that the worker has carried out the stop, start or restart request in `control`.
  package func follows(_ control: ServiceControl) -> Bool {
    state.isTerminal || (control.isStopped ? isStopped : !isStopped && controlGeneration == control.generation)
  }

  package var wasStoppedOnRequest: Bool { lastExit?.cause == .stoppedOnRequest }
}

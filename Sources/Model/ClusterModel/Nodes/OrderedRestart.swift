/// A planned restart of a node's daemon or machine. It is kept in the store, because the node may be the leader itself.
///
/// If only the daemon restarts, the containers keep running, and the leader ignores missed heartbeats for up to
/// `limit`. If the machine reboots, the containers stop and the node is marked down as usual, but tasks with local data
/// wait for the node to return.
package struct OrderedRestart: Hashable, Sendable {
  package enum Reason: Sendable {
    /// The daemon restarts to change its role. The restart ends when the daemon opens a session in the new role.
    case roleChange
    /// The daemon is being upgraded. The client extends the deadline while it installs the package, and ends the
    /// restart once the node is healthy.
    case upgrade
    /// The daemon has announced that its machine is shutting down. The reboot ends when the next daemon registers, or
    /// when the deadline has passed.
    case reboot
  }

  /// How long the leader waits for a restarting daemon; enough for a busy machine. The cost is that a failover is
  /// delayed by this time if the node dies during its restart.
  package static let limit = Duration.seconds(120)
  package static let rebootLimit = Duration.seconds(600)

  package var reason: Reason
  package var deadline: Timestamp

  package init(_ reason: Reason, deadline: Timestamp) {
    self.reason = reason
    self.deadline = deadline
  }

  package init(_ reason: Reason, orderedAt now: Timestamp) {
    self.init(reason, deadline: now + (reason == .reboot ? Self.rebootLimit : Self.limit))
  }
}

extension ClusterNode {
  /// Whether the node has announced a reboot that has not ended. The node may still be ready, or already down.
  package var isRebooting: Bool { orderedRestart?.reason == .reboot }

  /// Whether the node is a worker that is ready or rebooting, so that tasks with local data stay on it.
  package var isReadyOrRebooting: Bool { isWorker && (state == .ready || isRebooting) }

  /// How much longer the leader waits for the node's daemon to restart. Zero if no such restart is planned. The result
  /// never exceeds `OrderedRestart.limit`, even if the deadline was set by a clock that ran ahead.
  package func restartTimeLeft(at now: Timestamp) -> Duration {
    guard let orderedRestart, !isRebooting else { return .zero }
    return min(max(orderedRestart.deadline - now, .zero), OrderedRestart.limit)
  }
}

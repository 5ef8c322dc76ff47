/// A restart of a node's daemon that the cluster has ordered. The leader waits for such a node, up to `limit`, before
/// it counts missed heartbeats. The order is stored, because the restarting node may be the leader itself.
package struct OrderedRestart: Hashable, Sendable {
  package enum Reason: Sendable {
    /// The order ends when a daemon of the new role opens a session.
    case roleChange
    /// The client renews the order while it installs the package, and ends it once the node is healthy.
    case upgrade
  }

  /// Long enough for a busy machine. The cost is that a failover is delayed too if the node dies during its restart.
  package static let limit = Duration.seconds(120)

  package var reason: Reason
  package var deadline: Timestamp

  package init(_ reason: Reason, deadline: Timestamp) {
    self.reason = reason
    self.deadline = deadline
  }

  package init(_ reason: Reason, orderedAt now: Timestamp) { self.init(reason, deadline: now + Self.limit) }
}

extension ClusterNode {
  /// How much longer the leader waits for the node; zero without an ordered restart. The result never exceeds
  /// `OrderedRestart.limit`, even if the deadline came from a clock that was ahead.
  package func restartTimeLeft(at now: Timestamp) -> Duration {
    guard let orderedRestart else { return .zero }
    return min(max(orderedRestart.deadline - now, .zero), OrderedRestart.limit)
  }
}

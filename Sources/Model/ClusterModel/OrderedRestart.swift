/// A restart of a node's daemon that the cluster has ordered. The leader waits for such a node, up to `limit`, before
/// it counts the node's silence. It is stored because the restarting node may be the leader.
package struct OrderedRestart: Hashable, Sendable {
  package enum Reason: Sendable {
    /// The order ends when a daemon of the new role opens a session.
    case roleChange
    /// The client renews the order while it installs the package, and ends it once the node is healthy.
    case upgrade
  }

  /// Enough for a busy machine. It also delays a failover if the node dies during its restart.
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
  /// Zero without an ordered restart. The limit also holds if the deadline came from a clock that is ahead.
  package func restartTimeLeft(at now: Timestamp) -> Duration {
    guard let orderedRestart else { return .zero }
    return min(max(orderedRestart.deadline - now, .zero), OrderedRestart.limit)
  }
}

package import ClusterModel
import Orchestration

/// Computes a node's record when its worker connects or goes away. Pure; the caller stores only differences, so a
/// worker that reconnects to an idle cluster writes nothing.
package enum NodeRegistration {
  /// Returns the record to store after a worker has announced its node.
  ///
  /// The announcement cannot change whether the node is a manager, which only a join or a user decides. The
  /// availability and labels that users set are kept, but the worker's own labels override stored ones of the same
  /// name.
  /// - Parameter hasManagerCertificate: nil if the worker has shown no certificate with this announcement.
  package static func arrived(
    _ announced: ClusterNode, stored: ClusterNode?, hasManagerCertificate: Bool? = nil
  ) -> ClusterNode {
    var node = stored ?? announced
    node.roles =
      stored.map { announced.roles.subtracting([.manager]).union($0.roles.intersection([.manager])) } ?? announced.roles
    node.labels.merge(announced.labels) { _, new in new }
    node.description = announced.description
    if !announced.apiAddress.isEmpty { node.apiAddress = announced.apiAddress }
    if !announced.raftAddress.isEmpty { node.raftAddress = announced.raftAddress }
    node.runtimeProblem = announced.runtimeProblem.clipped(toBytes: 4096)
    node.diskPressure = announced.diskPressure.clipped(toBytes: 4096)
    node.state = .ready
    node.downAt = nil
    node.message = ""
    if node.orderedRestart?.reason == .roleChange, hasManagerCertificate != !node.isManager,
      runsInRole(announced, of: node)
    {
      node.orderedRestart = nil
    }
    // The reboot is over only when a restarted daemon registers. Registration alone is no proof, because the old daemon
    // also registers again after a leader change.
    if node.isRebooting, !announced.isRebooting { node.orderedRestart = nil }
    return node
  }

  /// Whether the daemon has restarted in its new role, as shown by the Raft member ID that it announces. Its
  /// certificate is no proof: a daemon renews that before it restarts, and may open a session in between.
  private static func runsInRole(_ announced: ClusterNode, of stored: ClusterNode) -> Bool {
    announced.memberID == (stored.isManager ? stored.memberID : 0)
  }

  package static func wentAway(_ stored: ClusterNode, silentFor grace: Duration, at now: Timestamp) -> ClusterNode {
    var node = stored
    node.state = .down
    node.downAt = stored.isExpectedBack ? stored.downAt : now
    let silence = stored.orderedRestart == nil ? "for \(grace.components.seconds) s or more" : "since it was to restart"
    node.message = stored.isRebooting ? "it has shut down" : "its worker has not been heard from \(silence)"
    return node
  }

  /// Stops waiting for a rebooting node once its deadline has passed. The node then counts as lost.
  /// - Parameter leading: how long this manager has been the leader. A new leader keeps waiting, because after an
  ///   outage of the whole site the other nodes may still be booting.
  package static func awaitingReboot(_ stored: ClusterNode, now: Timestamp, leading: Duration) -> ClusterNode {
    guard stored.isRebooting, let deadline = stored.orderedRestart?.deadline else { return stored }
    var node = stored
    if deadline - now > OrderedRestart.rebootLimit {
      // The deadline was set by a clock that was ahead, so reset it.
      node.orderedRestart = OrderedRestart(.reboot, orderedAt: now)
    } else if deadline <= now, leading >= Promotion.bootTime {
      node.orderedRestart = nil
      if node.state == .down { node.message = "it has shut down, and has not returned" }
    }
    return node
  }
}

package import ClusterModel

/// The rules for a node that comes back from a loss or a reboot.
package enum ReturningNodes {
  /// Nodes that one outage has cut off are marked down at most this far apart.
  private static let sameOutage = Duration.seconds(10)
  private static let firstWait = Duration.seconds(180)
  /// A return counts as a flap if the previous one is more recent than this.
  private static let flapMemory = Duration.seconds(3600)

  /// Returns the other workers to mark as ready when `arrived`, as it is stored, returns: those that vanished with it,
  /// as when a site loses its uplink, and whose tasks may still be running. They then get a grace period
  /// before `arrived` is given their tasks. They keep their `downAt` until they register.
  package static func expected(
    with arrived: ClusterNode?, among nodes: some Sequence<ClusterNode>,
    tasks: (NodeID) -> [ClusterTask], ties: (ClusterTask) -> Ties
  ) -> [ClusterNode] {
    guard let arrived, arrived.state == .down else { return [] }
    let others = nodes.filter { $0.isWorker && $0.id != arrived.id }
    let wereAllDown = others.allSatisfy { $0.state == .down }
    return others.filter { other in
      guard other.state == .down else { return false }
      let running = tasks(other.id).filter { $0.isMeantToRun && $0.status.isUp }
      if wereAllDown { return !running.isEmpty }
      guard let one = arrived.downAt, let another = other.downAt, !other.isRebooting else { return false }
      return max(one - another, another - one) <= sameOutage
        && running.contains { $0.slot > 0 && !ties($0).hold(against: .loss) }
    }.map { other in
      var node = other
      node.state = .ready
      node.message = "it is expected back with node \(arrived.id)"
      return node
    }
  }

  /// Returns the record of a node that has registered, with the time of its return if it was away.
  package static func noteReturn(of registered: ClusterNode, stored: ClusterNode?, now: Timestamp) -> ClusterNode {
    // A node that joins is stored as down, but without a time.
    guard let stored, !registered.isRebooting, stored.isRebooting || stored.downAt != nil
    else { return registered }
    var node = registered
    node.flaps = stored.returnedAt.map { now - $0 < flapMemory } == true ? stored.flaps + 1 : 0
    node.returnedAt = now
    return node
  }

  /// From when tasks may move back to the node: 3 minutes after its return, doubled for each flap up to 48 minutes.
  package static func steadyAt(_ node: ClusterNode) -> Timestamp? {
    node.returnedAt.map { $0 + firstWait * (1 << min(node.flaps, 4)) }
  }
}

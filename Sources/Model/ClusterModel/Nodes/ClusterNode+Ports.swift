extension ClusterNode {
  /// The ports on which Warren listens on this node, and which it would free for a task that publishes them.
  /// - Parameter isMixed: whether some node is too old to use fallback ports (`hasNodeWithoutSecondPorts`).
  package func yieldablePorts(isMixed: Bool) -> [OwnPort] {
    guard isWorker else { return [] }
    return description.ownPorts.filter { !isMixed || !$0.isClusterPort || $0.isYielded }
  }

  fileprivate func keeps(_ port: PublishedPort, isMixed: Bool) -> Bool {
    guard isWorker else { return false }
    if yieldablePorts(isMixed: isMixed).contains(where: { $0.isWanted(by: [port]) }) { return false }
    if description.ownPorts.contains(where: { $0.secondListener.conflicts(with: port) }) { return true }
    guard port.transport == .tcp else { return description.underlay?.port == port.hostPort }
    return isManager && [apiAddress, raftAddress].contains { HostPort($0)?.port == Int(port.hostPort) }
  }
}

extension Sequence<ClusterNode> {
  /// Whether some node is too old to dial fallback ports (`OwnPort.secondPort`). Such a node would lose contact with a
  /// peer that moves a listener to its fallback port.
  package var hasNodeWithoutSecondPorts: Bool { contains { $0.description.featureLevel < .compose } }

  /// The first worker on which Warren itself listens on this port and cannot move to another port.
  package func keeper(of port: PublishedPort) -> ClusterNode? {
    let isMixed = hasNodeWithoutSecondPorts
    return first { $0.keeps(port, isMixed: isMixed) }
  }
}

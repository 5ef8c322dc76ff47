extension ClusterNode {
  /// The ports on which Warren listens on this node, and which it would free for a task that publishes them.
  package var yieldablePorts: [OwnPort] { isWorker ? description.ownPorts : [] }

  fileprivate func keeps(_ port: PublishedPort) -> Bool {
    guard isWorker else { return false }
    if yieldablePorts.contains(where: { $0.isWanted(by: [port]) }) { return false }
    if description.ownPorts.contains(where: { $0.secondListener.conflicts(with: port) }) { return true }
    guard port.transport == .tcp else { return description.underlay?.port == port.hostPort }
    return isManager && [apiAddress, raftAddress].contains { HostPort($0)?.port == Int(port.hostPort) }
  }
}

extension Sequence<ClusterNode> {
  /// The first worker on which Warren itself listens on this port and cannot move to another port.
  package func keeper(of port: PublishedPort) -> ClusterNode? { first { $0.keeps(port) } }
}

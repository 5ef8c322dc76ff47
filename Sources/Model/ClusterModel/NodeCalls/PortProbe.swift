/// A request to check that a node is reachable on a fallback port (`OwnPort.secondPort`).
package struct PortProbe: Hashable, Sendable {
  package var node: NodeID
  /// The target's advertised host. Empty for the WireGuard port, where the prober uses its own endpoint for the target.
  package var host: String
  package var port: OwnPort

  package init(node: NodeID, host: String, port: OwnPort) {
    self.node = node
    self.host = host
    self.port = port
  }

  package init(_ port: OwnPort, of node: ClusterNode) {
    let address = port.use == .api ? node.apiAddress : port.use == .raft ? node.raftAddress : ""
    self.init(node: node.id, host: HostPort(address)?.host ?? "", port: port)
  }
}

/// A node of the mesh.
package struct MeshPeer: Hashable, Sendable, Identifiable {
  package var id: NodeID
  package var publicKey: [UInt8]
  package var port: UInt16
  /// The node's IP addresses. For a manager, its advertised host comes first.
  package var hosts: [String]
  package var firstBlock: IPv4Subnet
  package var blocks: [IPv4Subnet]
  package var relayLane: Int?

  /// Returns nil if `blocks` is empty.
  package init?(id: NodeID, publicKey: [UInt8], port: UInt16, hosts: [String], blocks: [IPv4Subnet], relayLane: Int?) {
    guard let first = blocks.first else { return nil }
    (self.id, self.publicKey, self.port, self.hosts) = (id, publicKey, port, hosts)
    (firstBlock, self.blocks, self.relayLane) = (first, blocks, relayLane)
  }

  /// Nil for a node outside the cluster network.
  package init?(_ node: ClusterNode) {
    guard let underlay = node.description.underlay else { return nil }
    let advertised = node.isManager ? HostPort(node.apiAddress).map { [$0.host] } ?? [] : []
    self.init(
      id: node.id, publicKey: underlay.publicKey, port: underlay.port,
      hosts: advertised + underlay.addresses.filter { !advertised.contains($0) }, blocks: node.blocks,
      relayLane: node.relayLane)
  }

  /// The node's own address in the cluster network.
  package var address: IPv4Address { firstBlock.gateway }
}

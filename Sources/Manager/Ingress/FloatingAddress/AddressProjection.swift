package import ClusterModel
package import ClusterStore

/// Computes the floating address's plan for each node, and reads from the nodes' reports which node holds it.
package enum AddressProjection {
  /// Returns the floating address's plan for a node that runs a proxy. Every worker on the LAN is listed as a VRRP
  /// peer, even if it is down or has no proxy. So a node that starts keepalived later hears from the address's current
  /// holder at once, even if no manager is reachable.
  static func addressRecords(of id: NodeID, in view: StoreView) -> [IngressRecord] {
    guard let address = view.cluster?.ingress?.address else { return [] }
    let others = view.nodes.filter { $0.id != id && $0.isWorker }
    let peers = others.flatMap { $0.description.underlay?.addresses ?? [] }.compactMap { IPv4Address($0) }
      .filter { address.subnet.contains($0) && $0 != address.ip }
    return [.address(AddressPlan(ip: address.ip, peers: Set(peers).sorted()))]
  }

  /// The nodes that are up and report this state for the current address, sorted.
  package static func addressNodes(_ state: AddressStatus.State, in view: StoreView) -> [ClusterNode] {
    view.nodes.filter { $0.state == .ready && addressState(of: $0, in: view) == state }.sorted(on: \.id)
  }

  package static func addressState(of node: ClusterNode, in view: StoreView) -> AddressStatus.State? {
    node.description.floatingAddress.flatMap { $0.ip == view.cluster?.ingress?.address?.ip ? $0.state : nil }
  }
}

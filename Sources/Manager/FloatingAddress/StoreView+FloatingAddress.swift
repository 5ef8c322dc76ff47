package import ClusterModel
package import ClusterStore

extension StoreView {
  /// The plan of a node that has a proxy.
  ///
  /// Every worker on the LAN is a peer, even one that is down or has no proxy. So the holder already advertises to a
  /// node whose keepalived starts, whether or not a manager is in reach then.
  func addressRecords(of id: NodeID) -> [IngressRecord] {
    guard let address = cluster?.ingress?.address else { return [] }
    let others = nodes.filter { $0.id != id && $0.roles.contains(.worker) }
    let peers = others.flatMap { $0.description.underlay?.addresses ?? [] }.compactMap { IPv4Address($0) }
      .filter { address.subnet.contains($0) && $0 != address.ip }
    return [.address(AddressPlan(ip: address.ip, peers: Set(peers).sorted()))]
  }

  /// The nodes that are up and report this state for the current address, sorted.
  package func addressNodes(_ state: AddressStatus.State) -> [ClusterNode] {
    nodes.filter { $0.state == .ready && addressState(of: $0) == state }.sorted { $0.id < $1.id }
  }

  func addressState(of node: ClusterNode) -> AddressStatus.State? {
    node.description.floatingAddress.flatMap { $0.ip == cluster?.ingress?.address?.ip ? $0.state : nil }
  }

  /// The floating address's conditions, a line each.
  package func addressProblems(now: Timestamp) -> [String] {
    AddressConditions.find(ConditionInputs(view: self, now: now)).map {
      [$0.summary, $0.detail, $0.nextStep].filter { !$0.isEmpty }.joined(separator: "; ")
    }
  }
}

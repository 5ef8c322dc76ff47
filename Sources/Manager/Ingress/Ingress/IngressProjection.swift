package import ClusterModel
package import ClusterStore
package import ManagerCore

/// The ingress's part of the nodes' desired state, computed once for all nodes.
package struct IngressProjection {
  package private(set) var reach = IngressReach()
  private var nodes: Set<NodeID> = []
  private var proxyNodes: Set<NodeID> = []
  private var shared: [IngressRecord] = []

  package init(_ view: StoreView, sealer: SecretSealer) {
    guard view.cluster?.ingress != nil, let proxy = view.ingressProxy else { return }
    let published = view.publishedServices
    reach = IngressReach(published, proxy: proxy.id)
    // Include eligible nodes that have no proxy task. After an outage, such a node may still run a proxy that needs
    // certificates.
    let eligible = view.workers(matching: proxy.spec.task.placement.constraints).filter { $0.availability == .active }
    proxyNodes = view.ingressNodes
    nodes = proxyNodes.union(eligible.map(\.id))
    let isBehindProxy = view.ingressSettings?.trustedProxies.isEmpty == false
    for var route in published.compactMap(\.route) + [view.cluster?.dashboard?.redirect].compactMap(\.self) {
      route.isBehindProxy = isBehindProxy
      if !route.privateRules.isEmpty { route.privateClients = view.ingressSettings?.privateClients ?? [] }
      shared.append(.route(route))
    }
    shared += CertificateQueries.certificateRecords(sealer: sealer, in: view)
    if eligible.count > 1 { shared.append(.peers) }
  }

  package func records(of node: NodeID, in view: StoreView) -> [IngressRecord] {
    (nodes.contains(node) ? shared : [])
      + (proxyNodes.contains(node) ? AddressProjection.addressRecords(of: node, in: view) : [])
  }
}

extension StoreChange {
  /// Whether the change can alter the ingress records that nodes are sent. This filters out most task changes, which
  /// are by far the most frequent.
  package func affectsIngress(in view: StoreView) -> Bool {
    guard case .task(let old, let new) = self, let task = new ?? old else { return true }
    if task.isIngressProxy { return true }
    // A task affects routes only through its readiness and its image's exposed ports, which select the route's port.
    if old?.status.exposedPorts == new?.status.exposedPorts, old?.status.isServing == new?.status.isServing {
      return false
    }
    return view.service(task.serviceID)?.spec.mayBePublished == true
  }
}

extension ServiceSpec {
  package var mayBePublished: Bool {
    !publishedNames.isEmpty || labels.keys.contains { $0.lowercased() == "traefik.enable" }
  }
}

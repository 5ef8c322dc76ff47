package import ClusterModel

/// What this node has observed about a peer, independently of the managers.
package struct PeerHealth: Hashable, Sendable {
  package var isSilent = false
  /// The addresses of the peer's serving tasks, from its last probe; nil before the first probe.
  package var serving: Set<IPv4Address>?
  var tasks: PeerTasks?
}

/// This node's routing state for one service.
package struct ServiceRoute: Equatable, Sendable {
  /// The service's record; nil when the node is in none of the service's networks, and knows only its tasks.
  package var record: ServiceRecord?
  /// The service's tasks, sorted by address.
  package var endpoints: [TaskEndpoint] = []
  /// The tasks that get new connections.
  package var backends: [TaskEndpoint] = []
  /// The local tasks that are in internal networks only.
  package var confined: Set<TaskID> = []
  /// Running tasks that get the connections while no task is ready. Only services in a stack have them.
  package var fallback: [TaskEndpoint] = []
  /// The tasks that cannot answer: local stack tasks that have no container, and tasks on dead nodes. Connections to
  /// them are refused, so that they do not hang.
  package var absent: Set<TaskID> = []
  /// The cluster addresses of the nodes of `endpoints`.
  var nodeAddresses: [NodeID: IPv4Address] = [:]

  /// The tasks that the service's name and published ports are routed to.
  package var targets: [TaskEndpoint] { fallback.isEmpty ? backends : fallback }
}

/// The routes that have changed.
package struct RoutingUpdate: Sendable {
  package var node: NodeID
  package var range: ClusterRange
  package var blocks: [IPv4Subnet]
  /// The task address blocks of all nodes, and the relays' subnets.
  var subnets: Set<IPv4Subnet> = []
  /// The virtual IPs that were recently removed from the node's view of the network. Connections to them are refused.
  var withdrawn: Set<IPv4Address> = []
  /// The new route of each changed service. An empty route means that the service is gone.
  package var routes: [ServiceID: ServiceRoute]
}

/// Computes each service's backends from the node's view of the cluster network. It does no I/O. The cost of a change
/// depends only on the services that it affects, not on the total number of services.
package struct ServiceRouter: Sendable {
  private static let maximumWithdrawn = 128
  /// How many ticks a removed virtual IP stays in the rules: five minutes, which is longer than resolvers and runtimes
  /// cache a name.
  static let withdrawnTicks = 60

  private let node: NodeID
  package private(set) var records: [String: NetworkRecord] = [:]
  package private(set) var range: ClusterRange?
  package private(set) var peers: [NodeID: MeshPeer] = [:]
  /// The backend addresses that this node routes to, keyed by their node.
  package private(set) var inUse: [NodeID: Set<IPv4Address>] = [:]
  private var internalNetworks: Set<String> = []
  private var services: [ServiceID: ServiceRecord] = [:]
  private var byService: [ServiceID: [TaskID: TaskEndpoint]] = [:]
  private var byNode: [NodeID: [TaskID: TaskEndpoint]] = [:]
  /// The health of each peer, and of this node itself.
  private var health: [NodeID: PeerHealth] = [:]
  private var backends: [ServiceID: [TaskEndpoint]] = [:]
  /// The addresses of the local containers.
  private var attached: Set<IPv4Address> = []
  /// Tasks that the managers reported as serving after the last change in their node's probes. The managers' report is
  /// then the newer one, so the task can be a backend even if the probe that announced it was lost.
  private var newlyServing: Set<TaskID> = []
  private var lost: Set<NodeID> = []
  /// Recently removed virtual IPs. Clients may have cached them, and their packets must not reach the default gateway.
  private var withdrawn: [(address: IPv4Address, age: Int)] = []
  private var changed: Set<ServiceID> = []

  package init(node: NodeID) { self.node = node }

  /// The nodes with tasks that this node may need to reach.
  package var wantedPeers: Set<NodeID> { Set(byNode.keys).subtracting([node]) }

  /// The addresses of all tasks that this node could route to, keyed by their node.
  package var known: [NodeID: Set<IPv4Address>] { byNode.mapValues { Set($0.values.map(\.address)) } }

  /// The routes that the node needs; nil while it is outside the cluster network.
  package var nodeRoutes: NodeRoutes? {
    guard let range, let own = peers[node] else { return nil }
    let virtualIPs =
      services.count > NodeRoutes.maximumVirtualIPs
      ? [range.virtualIPs]
      : (services.values.map(\.virtualIP) + withdrawn.map(\.address)).map { IPv4Subnet(address: $0, prefixLength: 32) }
    return NodeRoutes(
      range: range.subnet, blocks: own.blocks, subnets: range.subnets(of: peers.values), virtualIPs: Set(virtualIPs))
  }

  package func reach(hasSession: Bool) -> AddressFitness.Reach {
    func isUsable(_ endpoint: TaskEndpoint) -> Bool {
      let known = health[endpoint.node] ?? PeerHealth()
      return !known.isSilent && known.confirms(endpoint)
    }
    let lost = byService.values.count { endpoints in
      endpoints.values.contains { $0.state == .serving } && !endpoints.values.contains(where: isUsable)
    }
    let silent = wantedPeers.count { health[$0]?.isSilent == true }
    return .init(hasSession: hasSession, peers: wantedPeers.count, silentPeers: silent, lostServices: lost)
  }

  package func knows(_ task: TaskID) -> Bool { byNode[node]?[task] != nil }

  /// Whether the last update gave the service a task that gets new connections.
  package func hasBackends(_ service: ServiceID) -> Bool { backends[service] != nil }

  /// - Parameter isComplete: whether to remove every record that `changes` does not update.
  /// - Returns: the ids of the records that changed.
  @discardableResult
  package mutating func apply(_ changes: Changes<NetworkRecord>, isComplete: Bool = false) -> Set<String> {
    let updated = Dictionary(changes.updated.map { ($0.id, $0) }) { $1 }
    let removed = isComplete ? Array(records.keys) : changes.removed
    let differing = Set(removed).union(updated.keys).filter { records[$0] != updated[$0] }
    for id in differing {
      noteReadiness(from: records[id], to: updated[id])
      if let old = records[id] { index(old, isPresent: false) }
      records[id] = updated[id]
      if let new = updated[id] { index(new, isPresent: true) }
    }
    withdrawn = withdrawn.suffix(Self.maximumWithdrawn)
    return differing
  }

  /// Ages the removed virtual IPs.
  /// - Returns: whether one has expired, so that its route and rule must be deleted.
  package mutating func tick() -> Bool {
    let count = withdrawn.count
    withdrawn = withdrawn.map { ($0.address, $0.age + 1) }.filter { $0.age < Self.withdrawnTicks }
    return withdrawn.count < count
  }

  package mutating func setServing(_ addresses: Set<IPv4Address>) { observe([node: PeerHealth(serving: addresses)]) }

  /// Marks every service that has routing-mesh ports as changed, so that the next update includes it.
  package mutating func invalidateMeshPorts() {
    changed.formUnion(byService.filter { $0.value.values.contains { !$0.meshPorts.isEmpty } }.keys)
  }

  package mutating func setAttached(_ addresses: Set<IPv4Address>) {
    let differing = exchange(&attached, with: addresses).symmetricDifference(addresses)
    for endpoint in (byNode[node] ?? [:]).values where endpoint.isInStack && differing.contains(endpoint.address) {
      changed.insert(endpoint.service)
    }
  }

  /// - Parameter nodes: the nodes that `PeerLoss` considers dead.
  package mutating func setLost(_ nodes: Set<NodeID>) {
    for peer in exchange(&lost, with: nodes).symmetricDifference(nodes) {
      changed.formUnion((byNode[peer] ?? [:]).values.map(\.service))
    }
  }

  package mutating func observe(_ news: [NodeID: PeerHealth]) {
    for (peer, new) in news {
      let old = health.updateValue(new, forKey: peer) ?? PeerHealth()
      if old == new { continue }
      for endpoint in (byNode[peer] ?? [:]).values {
        let wasTrusted = old.serving != new.serving && newlyServing.remove(endpoint.id) != nil
        if wasTrusted || old.differs(from: new, about: endpoint) { changed.insert(endpoint.service) }
      }
    }
  }

  /// What has changed since the last call. Nil while the node is outside the cluster network.
  package mutating func takeUpdate() -> RoutingUpdate? {
    guard let range, let own = peers[node] else { return nil }
    let routes = Dictionary(uniqueKeysWithValues: exchange(&changed, with: []).map { ($0, route(of: $0)) })
    for (id, route) in routes {
      for old in backends[id] ?? [] { inUse[old.node]?.remove(old.address) }
      backends[id] = route.backends.isEmpty ? nil : route.backends
    }
    for route in routes.values {
      for new in route.backends where !new.hasHostNetwork { inUse[new.node, default: []].insert(new.address) }
    }
    let subnets = range.subnets(of: peers.values)
    return RoutingUpdate(
      node: node, range: range, blocks: own.blocks, subnets: subnets, withdrawn: Set(withdrawn.map(\.address)),
      routes: routes)
  }

  private func route(of service: ServiceID) -> ServiceRoute {
    var route = ServiceRoute(record: services[service])
    route.endpoints = (byService[service] ?? [:]).values.filter { health[$0.node]?.tasks?.hasReplaced($0) != true }
      .sorted { ($0.address, $0.id) < ($1.address, $1.id) }
    for endpoint in route.endpoints { route.nodeAddresses[endpoint.node] = peers[endpoint.node]?.address }
    route.confined = Set(route.endpoints.filter(isConfined).map(\.id))
    let reachable = route.endpoints.filter(isReachable)
    // Prefer tasks that their own node reports as serving. A probe may be late or lost, so otherwise use the tasks that
    // the managers report as serving.
    let choices = [
      reachable.filter { (health[$0.node] ?? PeerHealth()).confirms($0) },
      reachable.filter(mayServe),
      route.endpoints.filter(mayServe),
    ]
    route.backends = choices.first { !$0.isEmpty } ?? []
    let inStack = reachable.filter(\.isInStack)
    // A one-off task, or one of a removed service, has no clients that would wait for it. That spares runs of nft.
    let stopped = route.record == nil ? [] : inStack.filter(lacksContainer)
    route.absent = Set((stopped + route.endpoints.filter(isOnLostNode)).map(\.id))
    if route.backends.contains(where: isReachable) { return route }
    let candidates = inStack.filter { mayBeFallback($0) && !lacksContainer($0) && !isOnLostNode($0) }
    route.fallback = candidates.filter { $0.isRunning || hasLocalLink($0) }
    // As a last resort, use tasks that are not known to be running. While no manager is reachable, a remote task can
    // start without this node hearing of it. If the task has not started, its node refuses the connection.
    if route.targets.isEmpty { route.fallback = candidates.filter { !$0.hasHostNetwork } }
    return route
  }

  private func isConfined(_ endpoint: TaskEndpoint) -> Bool {
    endpoint.node == node && internalNetworks.isSuperset(of: endpoint.networks)
  }

  private func isReachable(_ endpoint: TaskEndpoint) -> Bool { health[endpoint.node]?.isSilent != true }

  private func lacksContainer(_ endpoint: TaskEndpoint) -> Bool {
    hasLocalLink(endpoint) && !attached.contains(endpoint.address)
  }

  private func isOnLostNode(_ endpoint: TaskEndpoint) -> Bool {
    lost.contains(endpoint.node) && !endpoint.hasHostNetwork
  }

  private func mayBeFallback(_ endpoint: TaskEndpoint) -> Bool {
    [.notReady, .serving].contains(endpoint.state) && !endpoint.isStandby
  }

  /// Whether the managers report a remote task as serving, and the task's node has not reported otherwise.
  private func mayServe(_ endpoint: TaskEndpoint) -> Bool {
    guard endpoint.node != node, endpoint.state == .serving, !lost.contains(endpoint.node) else { return false }
    return newlyServing.contains(endpoint.id) || health[endpoint.node]?.denies(endpoint) != true
  }

  private mutating func noteReadiness(from old: NetworkRecord?, to new: NetworkRecord?) {
    func servingTask(_ record: NetworkRecord?) -> TaskID? {
      guard case .endpoint(let endpoint) = record, endpoint.state == .serving else { return nil }
      return endpoint.id
    }
    if servingTask(old) == servingTask(new) { return }
    if let task = servingTask(old) { newlyServing.remove(task) }
    if let task = servingTask(new) { newlyServing.insert(task) }
  }

  private func hasLocalLink(_ endpoint: TaskEndpoint) -> Bool { endpoint.node == node && !endpoint.hasHostNetwork }

  private mutating func index(_ record: NetworkRecord, isPresent: Bool) {
    switch record {
    case .range(let value): range = isPresent ? value : nil
    case .peer(let peer):
      peers[peer.id] = isPresent ? peer : nil
      changed.formUnion((byNode[peer.id] ?? [:]).values.map(\.service))
    case .internalNetwork(let name):
      if isPresent { internalNetworks.insert(name) } else { internalNetworks.remove(name) }
      changed.formUnion((byNode[node] ?? [:]).values.map(\.service))
    case .service(let service):
      services[service.id] = isPresent ? service : nil
      withdrawn.removeAll { $0.address == service.virtualIP }
      if !isPresent { withdrawn.append((service.virtualIP, 0)) }
      changed.insert(service.id)
    case .endpoint(let endpoint):
      byService[endpoint.service, default: [:]][endpoint.id] = isPresent ? endpoint : nil
      byNode[endpoint.node, default: [:]][endpoint.id] = isPresent ? endpoint : nil
      if byService[endpoint.service]?.isEmpty == true { byService[endpoint.service] = nil }
      if byNode[endpoint.node]?.isEmpty == true { byNode[endpoint.node] = nil }
      changed.insert(endpoint.service)
    }
  }
}

extension PeerHealth {
  /// Whether the task is serving. Prefers the probe from the task's node, which is fresher than the managers' view.
  fileprivate func confirms(_ endpoint: TaskEndpoint) -> Bool {
    guard let serving, !endpoint.hasHostNetwork else { return endpoint.state == .serving }
    return endpoint.state != .stopping && serving.contains(endpoint.address)
  }

  /// Whether the peer reports that the task is dead or not ready. A draining task does not count, because it still
  /// answers nodes that do not know of its replacement yet.
  fileprivate func denies(_ endpoint: TaskEndpoint) -> Bool {
    tasks?.draining.contains(endpoint.address) == false && !confirms(endpoint)
  }

  fileprivate func differs(from other: PeerHealth, about endpoint: TaskEndpoint) -> Bool {
    isSilent != other.isSilent || confirms(endpoint) != other.confirms(endpoint)
      || denies(endpoint) != other.denies(endpoint)
      || tasks?.hasReplaced(endpoint) != other.tasks?.hasReplaced(endpoint)
  }
}

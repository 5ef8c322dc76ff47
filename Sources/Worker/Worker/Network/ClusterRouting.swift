package import ClusterModel
package import HostNetwork
package import Logging

/// Keeps this node's addresses, WireGuard mesh, virtual IPs and DNS in line with the network records in the journal.
///
/// It always starts from the journal, so a reboot needs no special handling when no manager is reachable. The network
/// that it has set up keeps working while the daemon is stopped.
package actor ClusterRouting {
  private struct Attachment {
    var task: TaskID
    var address: IPv4Address
  }

  private let node: NodeID
  private let publicKey: [UInt8]
  private let network: NodeNetwork
  private let mesh: Mesh
  private let resolver: ResolverSupervisor
  private let logger: Logger
  private var router: ServiceRouter
  private var loss = PeerLoss()
  /// The address blocks of dead nodes. Connections to these blocks have not been reset yet.
  private var lostBlocks: [IPv4Subnet] = []
  /// The local containers that take connections, with their addresses.
  private var serving: [String: IPv4Address] = [:]
  private var attached: [String: Attachment] = [:]
  /// The containers that have been taken out of service before their stop, but still answer requests.
  private var draining: [String: IPv4Address] = [:]
  private var publishedUDPPorts: Set<UInt16> = []
  /// The nodes of each standby plan. The WireGuard tunnels to these nodes are kept open.
  private var standbyNodes: [String: [NodeID]] = [:]
  /// Whether the node's running containers are known. Until they are, `reconcile` leaves the network unchanged.
  private var isRestored = false
  private var lastPass: Task<Void, any Error>?
  private var reported: NetworkReport?
  private var surveyed: Underlay?
  private let work = ChangeSignal()
  private let backendSignal = ChangeSignal()
  private var backendsByService: [ServiceID: (virtualIP: IPv4Address, tasks: [IPv4Address])] = [:]

  /// Yields when `backends` has changed.
  package nonisolated var backendChanges: AsyncStream<Void> { backendSignal.stream }

  /// The serving tasks' addresses, by virtual IP. Omits a service if any of its tasks uses the host network.
  package var backends: [IPv4Address: [IPv4Address]] {
    Dictionary(backendsByService.values.map { ($0.virtualIP, $0.tasks) }) { $1 }
  }

  package init(
    node: NodeID, publicKey: [UInt8], network: NodeNetwork, mesh: Mesh, resolver: ResolverSupervisor, logger: Logger
  ) {
    self.node = node
    self.publicKey = publicKey
    self.network = network
    self.mesh = mesh
    self.resolver = resolver
    self.logger = logger
    router = ServiceRouter(node: node)
  }

  /// Runs the mesh and the resolver, and reconciles after each change, until cancelled.
  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await self.mesh.run() }
      group.addTask { await self.resolver.run() }
      group.addTask { for await _ in self.mesh.changes { self.work.send() } }
      var backoff = ExponentialBackoff(.milliseconds(100)...(.seconds(10)))
      for await _ in work.stream {
        do {
          try await reconcile()
          backoff.reset()
        } catch {
          logger.warning("network.not-reconciled", metadata: ["error": "\(error)", "retry_in": "\(backoff.delay)"])
          group.addTask { [delay = backoff.next()] in
            try? await Task.sleep(for: delay)
            self.work.send()
          }
        }
      }
    }
  }

  func take(_ state: Assignment) {
    publishedUDPPorts.formUnion(state.tasks.updated.flatMap(\.spec.ports.udpHostPorts))
    for case .endpoint(let endpoint) in state.network.updated {
      publishedUDPPorts.formUnion(endpoint.meshPorts.udpHostPorts)
    }
    let before = standbyNodes
    state.apply(\.standbys, to: &standbyNodes) { [$0.primary, $0.standbyNode].compactMap(\.self) }
    if standbyNodes != before { work.send() }
    if !router.apply(state.network, isComplete: state.isComplete).isEmpty { work.send() }
  }

  /// Returns the facts about this machine's network that the managers need.
  func underlay() async -> Underlay {
    let port = await mesh.report.port
    // Routes matter only until the node has its address block. Reporting later changes would write to the Raft log for
    // nothing.
    let routes = router.peers[node] == nil ? nil : surveyed?.routes
    var underlay = Underlay(publicKey: publicKey, port: port, routes: routes, beside: network.configuration)
    // Look for remote hosts only once per daemon run. A later search would miss an administrator who has logged out
    // since, and the cluster could then allocate that administrator's IP address for its own use.
    underlay.remoteHosts = surveyed?.remoteHosts ?? RemoteHosts.find(nameServers: network.configuration.nameServers)
    if router.peers[node] == nil {
      let bridge = network.configuration.bridge
      let filter = await ForwardFilter.find(for: network.configuration)?.first {
        !$0.interfaces.contains(bridge) && $0.interfaces != [network.configuration.links.ipv6] && !$0.isOpenedByWarren
      }
      underlay.firewallProblem =
        filter.map { "the firewall \($0.table.prefix(64)) admits \(bridge) only; see: warren doctor" } ?? ""
    }
    surveyed = underlay
    return underlay
  }

  /// Sets up the network at startup, including the containers that are already running.
  /// - Parameter writeRules: writes the node's firewall tables for the first time.
  func restore(_ running: [AdoptedContainer], writeRules: @Sendable () async throws -> Void) async throws {
    let addresses = network.addresses.filter { !network.configuration.subnet.contains($0.value) }
    attached = [:]
    for container in running.map(\.container) {
      attached[container.id] = addresses[container.id].map { Attachment(task: container.task.id, address: $0) }
    }
    serving = addresses.filter { id, _ in running.contains { $0.isServing && $0.container.id == id } }
    publishedUDPPorts.formUnion(running.flatMap(\.container.task.spec.ports.udpHostPorts))
    if router.range != nil {
      try await join()
      // The previous daemon's kernel rules may still route to any known task, so tell the peers that all are in use.
      await mesh.announce(serving: Set(serving.values), inUse: router.known, tasks: ownTasks)
      await mesh.follow(plan, reservedPorts: publishedUDPPorts)
      try await mesh.settle()
      try await route(isDeferred: true)
    }
    try await writeRules()
    // Without network records, leave a running DNS resolver alone: it still serves the last known zone.
    if router.range != nil {
      let containers = running.map(\.container).compactMap { container in
        addresses[container.id].map { (container.id, resolverClient(container.id, at: $0, of: container.task)) }
      }
      await resolver.restore(Dictionary(uniqueKeysWithValues: containers))
    }
    isRestored = true
    work.send()
  }

  /// Attaches a container, and returns when its rules are in place and its DNS lookups are answered.
  func attach(_ container: TaskContainer, at address: IPv4Address, progress: @Sendable (String) -> Void) async throws {
    // The router lacks this task only if the journal was lost. In that case wait for a manager to send the network,
    // unless the previous daemon's rules are still in the kernel.
    if !router.knows(container.task.id), await !network.firewall.hasClusterRules() {
      progress("waiting for a manager to send the cluster network")
      while !router.knows(container.task.id) { try await Task.sleep(for: .milliseconds(200)) }
    }
    attached[container.id] = Attachment(task: container.task.id, address: address)
    try await reconcile()
    try await resolver.attach(container.id, resolverClient(container.id, at: address, of: container.task))
  }

  private func resolverClient(
    _ id: String, at address: IPv4Address, of task: ClusterTask
  ) -> ResolverSupervisor.Container {
    .init(address: address, namespace: network.namespacePath(id), servers: task.spec.container.options.dns)
  }

  /// Forgets every container for which `isKept` returns false.
  func keep(_ isKept: @escaping @Sendable (String) -> Bool) async {
    if !(attached.keys.allSatisfy(isKept) && serving.keys.allSatisfy(isKept)) { work.send() }
    attached = attached.filter { isKept($0.key) }
    serving = serving.filter { isKept($0.key) }
    await resolver.keep(isKept)
  }

  /// Adds the container to the backends of its service's virtual IP.
  func serve(_ container: String, at address: IPv4Address) async throws {
    serving[container] = address
    try await reconcile()
  }

  func withdraw(_ container: String) async throws {
    serving[container] = nil
    try await reconcile()
  }

  /// Removes the container from its service's backends, and waits until no other node sends it new connections.
  /// - Parameter isPatient: whether to wait for a peer whose daemon is restarting.
  /// - Returns: whether the container was serving.
  func drain(_ container: String, isPatient: Bool) async throws -> Bool {
    let address = serving[container]
    draining[container] = address
    defer { if draining.removeValue(forKey: container) != nil { work.send() } }
    try await withdraw(container)
    if let address { try await mesh.drain(address, isPatient: isPatient) }
    return address != nil
  }

  func hasBackends(_ service: ServiceID) -> Bool { router.hasBackends(service) }

  /// Retries the mesh ports that were not published because another program was listening on them.
  package func retryMeshPorts() {
    router.invalidateMeshPorts()
    work.send()
  }

  /// Advances the timers for lost peers and routes, and repairs the mesh if needed. Call it at a steady interval.
  func tick(linksWereRepaired: Bool) async {
    if loss.tick() { work.send() }
    if router.tick() { work.send() }
    if linksWereRepaired { await mesh.repair() }
    await network.firewall.checkConnections(of: loss.suspectBlocks)
  }

  package func reach(hasSession: Bool) -> AddressFitness.Reach { router.reach(hasSession: hasSession) }

  func peers() async throws -> [MeshPeerStatus] { try await mesh.peers() }

  /// Removes the cluster network from a machine that is no longer a node.
  func remove() async {
    isRestored = false
    _ = await lastPass?.result
    await mesh.follow(nil)
    do { try await network.remove() } catch { logger.warning("network.not-removed", metadata: ["error": "\(error)"]) }
    try? NetworkReport().write(for: network.configuration)
  }

  private var plan: MeshPlan? {
    let wanted = router.wantedPeers.union(standbyNodes.values.joined()).subtracting([node])
    return MeshPlan(node: node, range: router.range, peers: router.peers, wanted: wanted)
  }

  private var ownTasks: PeerTasks {
    PeerTasks(Dictionary(attached.values.map { ($0.address, $0.task) }) { $1 }, draining: Set(draining.values))
  }

  /// Applies all pending changes to the network. Calls run one at a time.
  private func reconcile() async throws {
    let previous = lastPass
    let pass = Task {
      _ = await previous?.result
      guard isRestored, router.range != nil else { return }
      try await join()
      await mesh.follow(plan, reservedPorts: publishedUDPPorts)
      try await route(isDeferred: false)
    }
    lastPass = pass
    try await pass.value
  }

  private func join() async throws {
    if let routes = router.nodeRoutes { try await network.keeper.join(routes) }
  }

  private func noteBackends(in update: RoutingUpdate) {
    for (id, route) in update.routes {
      let tasks = route.backends.contains(where: \.hasHostNetwork) ? [] : route.backends.map(\.address)
      let entry = route.record.flatMap { tasks.isEmpty ? nil : (virtualIP: $0.virtualIP, tasks: tasks) }
      if exchange(&backendsByService[id], with: entry)?.tasks != entry?.tasks { backendSignal.send() }
    }
  }

  private func route(isDeferred: Bool) async throws {
    let seen = await mesh.report
    let addresses = Set(serving.values)
    let tasks = ownTasks
    router.observe(seen.health)
    lostBlocks += loss.update(seen.health, in: router)
    router.setLost(loss.lost)
    router.setServing(addresses)
    router.setAttached(Set(attached.values.map(\.address)).union(addresses))
    if let update = router.takeUpdate() {
      let inUse = router.inUse
      // Write the rules before the DNS names: traffic to a virtual IP without a rule would go to the default gateway.
      do { try await network.firewall.apply(update, isDeferred: isDeferred) } catch {
        await resolver.apply(update)
        throw error
      }
      await resolver.apply(update)
      noteBackends(in: update)
      // Announce only after writing the rules: a peer stops a draining task once no node claims to route to it.
      if !isDeferred { await mesh.announce(serving: addresses, inUse: inUse, tasks: tasks) }
    }
    if !lostBlocks.isEmpty { await network.firewall.resetConnections(of: exchange(&lostBlocks, with: [])) }
    let report = NetworkReport(range: router.range, isMember: router.peers[node] != nil, mesh: seen)
    if exchange(&reported, with: report) != report { try? report.write(for: network.configuration) }
  }
}

extension [PublishedPort] {
  fileprivate var udpHostPorts: [UInt16] { filter { $0.transport == .udp }.map(\.hostPort) }
}

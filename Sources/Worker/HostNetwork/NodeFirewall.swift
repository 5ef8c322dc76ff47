package import ClusterModel
import Foundation
import Logging

/// Maintains a node's two nftables tables: one for published ports and one for the cluster network.
package actor NodeFirewall {
  private let configuration: NetworkConfiguration
  private let portRules: PortRules
  private let forwarding: Forwarding
  private let logger: Logger
  private var forwardingRules = ""
  /// Known from the first task or update, and so before any port is published.
  private var node: NodeID?
  /// The local tasks that serve on published ports, by container id.
  private var published: [String: PublishedTask] = [:]
  /// The tasks on other nodes that serve routing-mesh ports, by service.
  private var remote: [ServiceID: [PublishedTask]] = [:]
  /// The local tasks that are not ready, but still serve published ports because their service has no ready task.
  private var unready: [ServiceID: [PublishedTask]] = [:]
  /// The containers that publish ports or use the host's network, whether or not they are serving.
  private var portUsers: [String: ClusterTask] = [:]
  /// The containers of `portUsers` that are being stopped, and so must not become a service's last resort.
  private var stopping: Set<String> = []
  private var reservations = PortReservations()
  private var cluster: ClusterRules
  /// Whether the nftables table for published ports needs to be rewritten.
  private var havePortsChanged = false
  /// The number of nftables transactions that this process has made and `watch` has not yet been notified of.
  private var ownTransactions = 0
  /// Whether another program has changed one of Warren's tables since the last write.
  private var isStale = false
  /// Whether the tables were deleted on purpose, so that nothing may put them back.
  private var isRemoved = false
  private var lastWrite: Task<Void, any Error>?
  /// Nil until `relayIPv6` is called.
  private var relay: RelaySupervisor?
  private var lastRelayUpdate: Task<Void, Never>?
  /// Whether `restore` has run. Until then the published ports are unknown, so a running IPv6 relay is not updated.
  private var isRestored = false
  private var foreignFilters: [ForwardFilter] = []
  private var haveForeignRulesChanged = true

  init(configuration: NetworkConfiguration, logger: Logger) {
    self.configuration = configuration
    self.logger = logger
    portRules = PortRules(
      table: configuration.table, bridge: configuration.bridge, subnet: configuration.subnet.description)
    forwarding = Forwarding(own: configuration.links)
    cluster = ClusterRules(configuration)
  }

  /// Keeps other programs from binding a container's ports.
  /// - Parameter task: nil releases the container's reservation.
  package func reservePorts(of task: ClusterTask?, for id: String) async {
    let new = task.flatMap { $0.spec.ports.isEmpty && $0.spec.network != .host ? nil : $0 }
    node = task?.nodeID ?? node
    stopping.remove(id)
    if exchange(&portUsers[id], with: new) != nil || new != nil { updateReservations() }
    // Wait for the IPv6 relay to close the previous task's ports, which a host-network task may need to bind.
    if new?.spec.network == .host { await lastRelayUpdate?.value }
  }

  /// Retries reserving the ports that another program was using at the last attempt.
  package func retryReservations() {
    if reservations.failures.isEmpty { updateRelay() } else { updateReservations() }
  }

  /// Enables the IPv6 relay. `program` is the path of Warren's binary, which also runs as the relay.
  package func relayIPv6(with program: String) { relay = RelaySupervisor(configuration, program: program) }

  /// Whether the relay was down before the last attempt to start it. A look at another time could meet such an
  /// attempt, which holds the relay's lock even if it fails.
  package private(set) var isRelayDown = false

  /// The services that have a host-network task. Their ports are neither reserved nor relayed, because that task binds
  /// its own ports, and may need the ones that the service's previous task published.
  private var hostNetworkServices: Set<ServiceID> {
    Set(portUsers.values.filter { $0.spec.network == .host }.map(\.serviceID))
  }

  private func updateRelay() {
    guard let relay, isRestored else { return }
    let exempt = hostNetworkServices
    let tasks = portUsers.values.filter { !exempt.contains($0.serviceID) }
    let local = tasks.flatMap { task in task.spec.ports.compactMap { RelayedPort($0, of: task, on: node) } }
    let remotePorts = remote.filter { !exempt.contains($0.key) }.values.joined().flatMap(\.ports)
    let meshed = remotePorts.compactMap { RelayedPort($0, of: nil, on: node) }
    // If two tasks share a port, prefer no PROXY header: during a proxy update, the old task may not understand it.
    let ports = Set(
      (local.sorted { !$0.sendsHeader && $1.sendsHeader } + meshed).distinct { "\($0.address) \($0.port) \($0.isUDP)" })
    lastRelayUpdate = Task { [previous = lastRelayUpdate, logger, isRemoved] in
      await previous?.value
      isRelayDown = relay.isDown
      do { try await relay.serve(isRemoved ? [] : ports) } catch {
        logger.warning("network.ipv6-not-relayed", metadata: ["error": "\(error)"])
      }
    }
  }

  /// Releases all reserved ports, when the daemon stops or changes its role.
  package func closeReservations() { reservations = PortReservations() }

  private func updateReservations() {
    updateRelay()
    let known = reservations.failures
    let exempt = hostNetworkServices
    let local = portUsers.values.filter { !exempt.contains($0.serviceID) }.flatMap(\.spec.ports).filter {
      !$0.isIPv6Only
    }
    reservations.reserve(local + remote.filter { !exempt.contains($0.key) }.values.joined().flatMap(\.ports))
    let new = reservations.failures.filter { known[$0.key] == nil }
    guard let (port, error) = new.first else { return }
    let reason = HostPorts.holder(of: port).map { "\($0) has it, and gets no traffic" } ?? "\(error)"
    logger.warning(
      "network.port-not-reserved",
      metadata: ["port": "\(port.hostPort)/\(port.transport)", "count": "\(new.count)", "reason": "\(reason)"])
  }

  /// Publishes the task's ports unless another task has one of them. Returns false on such a conflict.
  package func publishFirst(_ id: String, address: String, ports: [PublishedPort]) async throws -> Bool {
    if ports.isEmpty { return true }
    let taken = PortIndex(targets.filter { $0.address != address }.flatMap(\.ports))
    guard ports.allSatisfy({ taken.conflict(with: $0) == nil }) else { return false }
    try await publish(id, address: address, ports: ports)
    return true
  }

  /// Routes the ports to the task. If several tasks publish a port, new connections are distributed round-robin.
  package func publish(_ id: String, address: String, ports: [PublishedPort]) async throws {
    guard !ports.isEmpty else { return }
    let known = udpPorts
    let before = published.updateValue(PublishedTask(address: address, ports: ports), forKey: id)
    do { try await write(ports: true) } catch {
      // Forget the task again. Otherwise its rules, which could not be written, would make every later write fail.
      published[id] = before
      throw error
    }
    logger.trace("network.published", metadata: ["id": "\(id)"])
    await UDPFlows.forget(onPorts: udpPorts.subtracting(known))
  }

  /// Removes the task from its published ports, and leaves its connections open. Returns false if it had no ports.
  @discardableResult
  package func withdraw(_ id: String, isStopping: Bool = false) async throws -> Bool {
    if isStopping, portUsers[id] != nil { stopping.insert(id) }
    guard let task = published.removeValue(forKey: id) else { return false }
    do { try await write(ports: true) } catch {
      // The rules still route to the task, so keep its entry for a retry.
      if published[id] == nil { published[id] = task }
      throw error
    }
    return true
  }

  /// Applies the update to the cluster network's rules.
  /// - Parameter isDeferred: delays the write until `restore`, when the published ports are known.
  package func apply(_ update: RoutingUpdate, isDeferred: Bool = false) async throws {
    node = update.node
    let remoteBefore = remote
    let before = targets
    let departed = cluster.apply(update)
    for (id, route) in update.routes {
      unready[id] = unreadyTargets(of: route, node: update.node)
      remote[id] = remoteTargets(of: route, node: update.node, known: remoteBefore[id] ?? [])
    }
    if remote != remoteBefore { updateReservations() }
    if isDeferred { return }
    let after = targets
    try await write(ports: Set(after) != Set(before))
    await UDPFlows.forget(onPorts: Self.udpPorts(of: after).subtracting(Self.udpPorts(of: before)))
    let gone = Set(before).subtracting(after)
    for task in gone where !Self.udpPorts(of: [task]).isEmpty { await UDPFlows.forget(to: task.address) }
    await UDPFlows.forget(departed, of: update.range.virtualIPs)
  }

  /// Resets the connections to and from the tasks of dead nodes. Remove those tasks from the rules first.
  package func resetConnections(of blocks: [IPv4Subnet]) async { await recover { FlowRecovery($0, lost: blocks) } }

  /// Probes the TCP connections to and from these subnets, so that any that one end has lost are reset.
  package func checkConnections(of blocks: [IPv4Subnet]) async {
    if !blocks.isEmpty { await recover { FlowRecovery($0, suspect: blocks) } }
  }

  private func recover(_ plan: ([TrackedFlow]) -> FlowRecovery) async {
    do { try await plan(TrackedFlow.all()).perform() } catch {
      logger.warning("network.connections-not-checked", metadata: ["error": "\(error)"])
    }
  }

  package var isForwarding: Bool { forwarding.isOn }

  /// Whether the kernel has the cluster network's table, from this process or an earlier one.
  package func hasClusterRules() async -> Bool {
    (try? await Tool.run("nft", ["list", "chain", "ip", configuration.clusterTable, "forward"]))?.succeeded == true
  }

  private func hasPortRules() async throws -> Bool {
    try await Tool.run("nft", ["list", "chain", "ip", configuration.table, "forward"]).succeeded
  }

  /// The local tasks that serve published ports although they are not ready. The ingress proxy is never included,
  /// because it has no routes until it is ready.
  private func unreadyTargets(of route: ServiceRoute, node: NodeID) -> [PublishedTask]? {
    let tasks = route.fallback.filter { $0.node == node }.compactMap { endpoint -> PublishedTask? in
      let task = portUsers.first { $0.value.id == endpoint.id && !stopping.contains($0.key) }?.value
      guard let task, task.spec.network != .host, !task.isIngressProxy else { return nil }
      return PublishedTask(address: endpoint.address.description, ports: task.spec.ports)
    }
    return tasks.isEmpty ? nil : tasks
  }

  private func remoteTargets(of route: ServiceRoute, node: NodeID, known: [PublishedTask]) -> [PublishedTask]? {
    let backends = route.targets.filter { $0.node != node && !$0.meshPorts.isEmpty }
    var open = Set(known.flatMap(\.ports))
    let added = Set(backends.flatMap(\.meshPorts)).subtracting(open)
    let listened = Set(added.isEmpty ? [] : HostPorts.listening().map(\.port))
    for port in added {
      // Skip a port on which another program listens, because the rules would silently take its connections.
      if listened.contains(port.hostPort), let holder = HostPorts.holder(of: port) {
        logger.warning("network.mesh-port-taken", metadata: ["port": "\(port.displayText)", "by": "\(holder)"])
      } else {
        open.insert(port)
      }
    }
    return backends.isEmpty
      ? nil : backends.map { PublishedTask(address: $0.address.description, ports: $0.meshPorts.filter(open.contains)) }
  }

  /// The tasks that the published ports are routed to. Each port goes to the first of these groups that publishes it:
  /// local tasks that serve, local tasks that are not ready, and tasks on other nodes. Local tasks are preferred
  /// because they see the client's real address.
  private var targets: [PublishedTask] {
    var targets = published.sorted(on: \.key).map(\.value)
    for others in [unready, remote] where !others.isEmpty {
      let served = PortIndex(targets.flatMap(\.ports))
      targets += others.values.joined().compactMap { task in
        let ports = task.ports.filter { served.conflict(with: $0) == nil }
        return ports.isEmpty ? nil : PublishedTask(address: task.address, ports: ports)
      }
    }
    return targets
  }

  private var portScript: String {
    let proxies = published.filter { portUsers[$0.key].map { $0.isIngressProxy && $0.spec.trustsLoopback } == true }
    return portRules.script(publishing: targets, trustingLoopback: proxies.map(\.value.address), on: node)
  }

  private var udpPorts: Set<UInt16> { Self.udpPorts(of: targets) }

  private static func udpPorts(of tasks: [PublishedTask]) -> Set<UInt16> {
    Set(tasks.flatMap(\.ports).filter { $0.transport == .udp }.map(\.hostPort))
  }

  func restore(published tasks: [String: PublishedTask], hasContainers: Bool) async throws {
    if hasContainers, try await !hasPortRules() { isStale = true }
    (published, isRemoved) = (tasks.filter { !$0.value.ports.isEmpty }, false)
    try await rewrite()
    isRestored = true
    updateRelay()
  }

  /// Rewrites the table of published ports, and turns forwarding on.
  func rewrite(without orphans: Set<String> = []) async throws {
    if isRemoved { return }
    for id in orphans { published[id] = nil }
    do { try HostRoutes.check(configuration) } catch {
      logger.warning("network.subnet-clash", metadata: ["error": "\(error)"])
    }
    forwardingRules = try forwarding.rules()
    try await write(ports: true)
    try forwarding.turnOn()
    try await openIPTables()
  }

  /// Restores Warren's rules if another firewall removed them when it started or reloaded. Also lets container traffic
  /// through that firewall. Writes nothing if all rules are in place.
  ///
  /// Call it only after `restore`, which sets the published ports.
  package func reopen() async throws {
    guard !isStale, forwarding.isOn, try await hasPortRules() else {
      isStale = true
      return try await rewrite()
    }
    try await openIPTables()
  }

  private func openIPTables() async throws {
    let links = configuration.links
    try await IPTables.change { ForwardPolicy(links).commands(opening: $0) + PeerPort(links).commands(opening: $0) }
  }

  /// Whether another program's rules drop container traffic. The result is cached until those rules change.
  package func isBlocked(hasPeers: Bool) async -> Bool {
    guard isRestored else { return false }
    if exchange(&haveForeignRulesChanged, with: false) {
      foreignFilters = await ForwardFilter.find(for: configuration) ?? []
    }
    let used = [configuration.links.tasks] + (hasPeers ? [configuration.links.mesh] : [])
    return foreignFilters.contains { $0.interfaces.contains(where: used.contains) }
  }

  /// Calls `reopen` whenever another program changes nftables, until the task is cancelled.
  package func watch() async {
    guard let events = RulesetMonitor.events() else { return logger.warning("network.firewall-not-watched") }
    ownTransactions = 0
    let (changes, changed) = AsyncStream.makeWakeUps()
    async let repairs: Void = reopen(after: changes)
    for await event in events {
      switch event {
      case .overflow: ownTransactions = 0
      case .committed(let tables) where !tables.isDisjoint(with: [configuration.table, configuration.clusterTable]):
        guard ownTransactions == 0 else {
          ownTransactions -= 1
          continue
        }
        isStale = true
      case .committed: break
      }
      changed.yield()
    }
    await repairs
  }

  private func reopen(after changes: AsyncStream<Void>) async {
    for await _ in changes {
      defer { haveForeignRulesChanged = true }
      do {
        // A firewall reload is a burst of transactions, so wait for it to end.
        try await Task.sleep(for: .milliseconds(100))
        try await reopen()
      } catch  where !Task.isCancelled {
        logger.warning("network.not-reopened", metadata: ["error": "\(error)"])
      } catch { return }
    }
  }

  func remove() async throws {
    (published, remote, cluster, isRemoved) = ([:], [:], ClusterRules(configuration), true)
    unready = [:]
    closeReservations()
    await lastRelayUpdate?.value
    try await RelaySupervisor(configuration).serve([])
    _ = await lastWrite?.result
    try await Ruleset.load(Ruleset.removal(of: configuration.table) + Ruleset.removal(of: configuration.clusterTable))
    try await ForwardPolicy(configuration.links).forbid()
    try await PeerPort(configuration.links).forbid()
  }

  /// Writes the pending changes, and waits until they are applied. Only one nft process runs at a time, and each run
  /// includes all changes made before it starts.
  private func write(ports: Bool) async throws {
    if ports { havePortsChanged = true }
    let previous = lastWrite
    let write = Task {
      _ = try? await previous?.value
      try await self.writeChanges()
    }
    lastWrite = write
    try await write.value
  }

  private func writeChanges() async throws {
    let wasStale = exchange(&isStale, with: false)
    if wasStale {
      cluster.invalidate()
      havePortsChanged = true
    }
    let (changes, writesPorts) = (cluster.takeScript(), exchange(&havePortsChanged, with: false))
    let script = (writesPorts ? portScript + forwardingRules : "") + changes.text
    if script.isEmpty { return }
    let isReported = writesPorts || !changes.isElementsOnly
    if isReported { ownTransactions += 1 }
    do { try await Ruleset.load(script) } catch {
      if isReported { ownTransactions = max(0, ownTransactions - 1) }
      isStale = true
      throw error
    }
    // Replies from a container to the node's loopback need this setting. See the guard chain in `PortRules`.
    if !published.isEmpty || !unready.isEmpty {
      try? KernelFile.set("net/ipv4/conf/\(configuration.bridge)/route_localnet", to: "1")
    }
    guard wasStale else { return }
    let subnets = cluster.subnets.union([configuration.subnet])
    await recover { FlowRecovery($0, afterFlushOf: subnets, udpPorts: udpPorts) }
  }
}

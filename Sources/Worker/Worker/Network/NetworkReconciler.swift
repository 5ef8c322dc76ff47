package import ClusterModel
package import HostNetwork
package import Logging
import NIOConcurrencyHelpers

/// Gives each container a network namespace, an address, and its `hosts`, `hostname` and `resolv.conf` files. Routes
/// published ports and virtual IPs to the container.
package struct NetworkReconciler: NodeReconciler {
  package struct Configuration: Sendable {
    /// The directory for each container's `hosts`, `hostname` and `resolv.conf`.
    package var filesDirectory: String
    package var node: NodeID
    /// The interval between checks for changes of the node's name servers; nil for never.
    package var namesInterval: Duration? = .seconds(5)
    /// How often to check whether a firewall on the host blocks the containers' traffic; nil for never.
    package var firewallInterval: Duration? = .seconds(30)
    /// How often links, routes, reserved ports and silent peers are checked; nil for never.
    package var upkeepInterval: Duration? = .seconds(5)

    package init(node: NodeID, filesDirectory: String) {
      self.node = node
      self.filesDirectory = filesDirectory
    }
  }

  /// How long a container keeps running after it was taken out of service, so that requests in flight can finish.
  private static let drainTime = Duration.milliseconds(500)
  /// How long a task with `lingers` set keeps running after it leaves service, so that a proxy can stop using the task.
  /// Traefik polls at most once a second, and then takes up to two more seconds to apply a change.
  private static let lingerTime = Duration.seconds(5)

  /// Nil for a node without a cluster network.
  private let cluster: ClusterRouting?
  private let configuration: Configuration
  private let network: NodeNetwork
  private let files: NameFiles
  private let clock: any Clock<Duration>
  private let logger: Logger
  /// The containers whose ports were already published in the `.starting` stage.
  private let publishedEarly = NIOLockedValueBox<Set<String>>([])
  /// The containers without a UDP port that this process has created. The only UDP flows that the kernel translates to
  /// them go through a virtual IP, and `NodeFirewall` deletes those when the container leaves it.
  private let withoutUDPPorts = NIOLockedValueBox<Set<String>>([])
  /// A stream that finishes when startup recovery is complete, which is at the end of the first `sweep`.
  private let recovery = AsyncStream<Never>.makeStream()

  package init(
    _ configuration: Configuration, network: NodeNetwork, cluster: ClusterRouting?,
    clock: any Clock<Duration> = .continuous, logger: Logger
  ) {
    self.configuration = configuration
    self.network = network
    self.cluster = cluster
    self.clock = clock
    self.logger = logger
    let directories = DirectoryEntries(root: configuration.filesDirectory)
    files = NameFiles(directories: directories, network: network, logger: logger)
  }

  package func take(_ state: Assignment) async { await cluster?.take(state) }

  package func run() async {
    await withDiscardingTaskGroup { group in
      if let cluster { group.addTask { await cluster.run() } }
      // Wait for recovery. Until then the published ports are unknown, and a repair would remove them.
      for await _ in recovery.stream {}
      if Task.isCancelled { return }
      if let interval = configuration.namesInterval {
        // Check now and then periodically. After a power cut, containers may start before the LAN's router has told the
        // node its name servers.
        group.addTask { repeat { files.renewNameServers() } while (try? await clock.tick(every: interval)) != nil }
      }
      if let interval = configuration.firewallInterval {
        group.addTask { while (try? await clock.tick(every: interval)) != nil { await reopenFirewall() } }
      }
      if let interval = configuration.upkeepInterval {
        group.addTask { repeat { await upkeep() } while (try? await clock.tick(every: interval)) != nil }
      }
      await network.firewall.watch()
    }
    await network.firewall.closeReservations()
  }

  package func restore(_ running: [AdoptedContainer]) async throws -> Set<String> {
    let addresses = network.addresses
    var published: [String: PublishedTask] = [:]
    for container in running.filter(\.isServing).map(\.container) {
      guard let address = addresses[container.id] else { continue }
      published[container.id] = PublishedTask(address: address.description, ports: container.task.spec.bridgedPorts)
    }
    for container in running.map(\.container) {
      await network.firewall.reservePorts(of: container.task, for: container.id)
      guard let address = addresses[container.id] else { continue }
      let namespace = network.namespacePath(container.id)
      await network.keeper.keep(namespace, address: address, fixed: container.task.spec.fixedAddresses)
    }
    let writeRules: @Sendable () async throws -> Void = { [published] in
      try await network.restore(published: published)
    }
    if let cluster { try await cluster.restore(running, writeRules: writeRules) } else { try await writeRules() }
    return []
  }

  package func prepare(_ request: ContainerRequest, create: CreateContainer) async throws -> CreatedContainer {
    let container = request.container
    let spec = container.task.spec
    try HostPorts.check(spec.ports)
    let owner = request.inputs.networkOwner ?? container
    var inputs = request.inputs
    inputs.network = ContainerInputs.Network(
      namespace: owner.task.spec.network == .host ? nil : network.namespacePath(owner.id),
      hostsFile: "\(files.directories.path(owner.id))/hosts",
      hostnameFile: "\(files.directories.path(container.id))/hostname",
      resolvConfFile: "\(files.directories.path(owner.id))/resolv.conf",
      markerFile: "\(files.directories.path(container.id))/\(HostFiles.marker)")
    let hostname = container.task.hostname(on: configuration.node)
    if spec.network == .host {
      await network.firewall.reservePorts(of: container.task, for: container.id)
      try files.write(for: container, hostname: hostname)
      return try await create(inputs)
    }
    // Only the namespace and the files must exist before the process is created. The address is set up concurrently,
    // while runc works.
    try await network.makeNamespace(container.id)
    if !spec.ports.contains(where: { $0.transport == .udp }) {
      withoutUDPPorts.withLockedValue { _ = $0.insert(container.id) }
    }
    await network.firewall.reservePorts(of: container.task, for: container.id)
    async let connected = connect(container, progress: request.progress)
    // Write the files after the namespace exists: `renewNameServers` assumes that a container with files but no
    // namespace uses the host's network.
    try files.write(for: container, hostname: hostname)
    logger.trace("container.files-made", metadata: ["container": "\(container.id)"])
    var created = try await create(inputs)
    let address = try await connected?.description
    logger.trace("container.made", metadata: ["container": "\(container.id)"])
    try files.writeHosts(for: container, hostname: hostname, address: address)
    created.address = address ?? ""
    return created
  }

  package func transition(_ container: TaskContainer, to stage: ContainerStage) async throws {
    let address = container.task.status.address
    let ports = container.task.spec.bridgedPorts
    let wasPublishedEarly = publishedEarly.withLockedValue { $0.remove(container.id) != nil }
    switch stage {
    case .starting:
      // If no other task serves these ports, publish them early: clients would be refused in any case. Otherwise leave
      // the ports with the other task until this container is serving.
      guard try await network.firewall.publishFirst(container.id, address: address, ports: ports) else { return }
      publishedEarly.withLockedValue { _ = $0.insert(container.id) }
    case .serving:
      if !wasPublishedEarly { try await network.firewall.publish(container.id, address: address, ports: ports) }
      // One-off commands, jobs, and containers outside the cluster network are never behind a virtual IP.
      guard container.task.isBehindService else { return }
      guard let routed = IPv4Address(address), routed == container.task.address else { return }
      try await cluster?.serve(container.id, at: routed)
    case .notServing:
      let hadPorts = try await network.firewall.withdraw(container.id)
      try await cluster?.withdraw(container.id)
      // Delete the tracked UDP flows, or a client that sends continuously would keep reaching this container. The
      // `.stopping` stage keeps the flows, because a stopping container should still answer for a moment.
      if hadPorts, ports.contains(where: { $0.transport == .udp }) { await UDPFlows.forget(to: address) }
    case .stopping:
      do { try await drain(container) } catch  where !Task.isCancelled {
        // Logging is enough, because the `.removing` stage tries again to take the container out of service.
        logger.warning("network.withdraw-failed", metadata: ["container": "\(container.id)", "error": "\(error)"])
      }
    case .removing:
      try await network.firewall.withdraw(container.id)
      await network.firewall.reservePorts(of: nil, for: container.id)
      await cluster?.keep { $0 != container.id }
    }
  }

  package func release(_ containerID: String) async throws {
    await network.firewall.reservePorts(of: nil, for: containerID)
    let mayHaveUDPPorts = withoutUDPPorts.withLockedValue { $0.remove(containerID) == nil }
    if network.isAttached(containerID) { try await network.detach(containerID, mayHaveUDPPorts: mayHaveUDPPorts) }
    try files.directories.remove(containerID)
  }

  package func sweep(_ wanted: @Sendable () async -> WantedContainers) async throws {
    let filed = files.directories.names
    let attached = network.inventory()
    let kept = await wanted().containers
    await cluster?.keep { kept.contains($0) || !attached.ids.contains($0) }
    try await network.sweep(attached, keeping: kept)
    for id in filed.subtracting(kept) { try files.directories.remove(id) }
    recovery.continuation.finish()
  }

  package func describe(_ node: NodeDescription) async -> NodeDescription {
    var node = node
    node.underlay = await cluster?.underlay()
    return node
  }

  package func leave() async { await cluster?.remove() }

  /// Connects the container's namespace.
  /// - Returns: its address; nil with `--network none`.
  private func connect(_ container: TaskContainer, progress: @escaping @Sendable (String) -> Void) async throws
    -> IPv4Address?
  {
    let task = container.task
    guard task.spec.network == .bridge else { return nil }
    if task.address == nil, task.spec.needsClusterNetwork {
      throw WarrenError(
        .resourceExhausted,
        "task \(task.displayName) has no address; the cluster's range is full; remove a node or some tasks")
    }
    let address = try await network.connect(container.id, as: task.address, fixed: task.spec.fixedAddresses)
    if task.address == nil { return address }
    try await NamespaceRules(address: address, spec: task.spec).write(in: network.namespacePath(container.id))
    try await cluster?.attach(container, at: address, progress: progress)
    try await network.keeper.allowFragments(in: network.namespacePath(container.id))
    return address
  }

  private func drain(_ container: TaskContainer) async throws {
    let hadPorts = try await network.firewall.withdraw(container.id, isStopping: true)
    // Wait long for peers to stop routing here only if the managers requested the stop. Otherwise the wait may be
    // futile: peers keep routing to a service's last backend for as long as the managers want that task to run.
    let wasServing = try await cluster?.drain(container.id, isPatient: !container.task.isMeantToRun) == true
    guard hadPorts || wasServing else { return }
    if container.task.lingers { return try await Task.sleep(for: Self.lingerTime) }
    // With no other backend to move to and no client to answer, waiting would only make the service's outage longer.
    let wasLast = await cluster?.hasBackends(container.task.serviceID) == false && wasServing
    if wasLast, !InboundConnections.mayExist(inNamespaceOf: container.task.status.pid) { return }
    try await Task.sleep(for: Self.drainTime)
  }

  private func upkeep() async {
    await network.firewall.retryReservations()
    if await !network.firewall.isForwarding { await reopenFirewall() }
    let wereRepaired = await network.keeper.repair()
    await cluster?.tick(linksWereRepaired: wereRepaired)
  }

  /// Restores the containers' connectivity after a host firewall was started or reloaded. Cheap if nothing changed.
  private func reopenFirewall() async {
    // Log at debug level: the next `sweep` also reopens the firewall, and reports a failure more prominently.
    do { try await network.firewall.reopen() } catch {
      logger.debug("network.not-reopened", metadata: ["error": "\(error)"])
    }
  }
}

extension TaskSpec {
  /// The published ports that must be forwarded to the container. There are none with the host's network, because the
  /// container then listens on the host ports itself.
  var bridgedPorts: [PublishedPort] { network == .host ? [] : ports }
}

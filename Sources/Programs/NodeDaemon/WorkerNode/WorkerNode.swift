import ChildProcess
import ClusterModel
import ClusterSecurity
import Containerd
import DockerAPI
import HostNetwork
import ImageArchives
import Listeners
import Logging
import OCI
import Observability
import ProgramSupport
import ServiceLifecycle
import WarrenAPI
import Worker

/// The part of a node that runs containers: containerd, the node's network, and the agent that drives both.
struct WorkerNode: Service {
  let operations: WorkerOperations
  let agent: Agent
  let journal: Worker.Journal
  /// The session to managers on other machines.
  let session: NetworkSession
  let client: ContainerdClient
  let firewall: NodeFirewall
  let diskProbe: DiskProbe
  private let resolver: ResolverSupervisor
  private let recorder: UsageRecorder
  private let containerd: ContainerdDaemon
  private let containers: Containers
  private let routing: ClusterRouting
  private let ownPorts: OwnPortReconciler
  private let address: AddressReconciler
  private let ingress: IngressReconciler
  /// Held as long as this node runs.
  private let bridge: BridgeClaim?

  /// - Parameters:
  ///   - keys: the fingerprints of the node's certificate keys, for its registration.
  ///   - member: the node's Raft member ID, or 0 if it is not a manager.
  /// - Throws: if no containerd is found and none can be started.
  init(
    _ configuration: DaemonConfiguration, of cluster: ClusterID, bridge: BridgeClaim?, keys: [String],
    member: UInt64 = 0,
    managers: [String] = [], listeners: [YieldingListener] = [],
    journal: Worker.Journal, session: any ManagerSession, remote: NetworkSession, logger: Logger
  ) async throws {
    self.journal = journal
    self.session = remote
    self.bridge = bridge
    let data = configuration.dataDirectory
    let nodeID = configuration.nodeID
    let environment = Environment.process
    let searchPath = SearchPath(environment["PATH"]).directories
    var daemon = ContainerdDaemon.Configuration(directory: "\(data)/containerd", searchPath: searchPath)
    daemon.socketPath = configuration.containerdAddress
    // Derive the name from the data directory, not the cluster: containers can outlive the node's cluster membership.
    daemon.runDirectory = "/run/warren/containerd/\("\(Digest(of: Array(data.utf8)))".suffix(12))"
    containerd = try await ContainerdDaemon.find(daemon, logger: logger)
    client = try ContainerdClient(
      socketPath: containerd.socketPath, namespace: configuration.containerdNamespace, logger: logger)
    containers = Containers(
      client: client,
      configuration: ContainerConfiguration(
        logDriver: try Self.ownProgram(), runDirectory: "/run/warren/exec/\(cluster)-\(nodeID)"))
    var registry = RegistryConfiguration(dockerConfigPath: Self.dockerConfig(environment))
    registry.proxies = ProxySettings { environment[$0] }
    let images = ImageStore(
      client: client, registry: registry,
      owner: "\(cluster)/\(nodeID)", logger: logger)
    let network = NodeNetwork(configuration: try configuration.network(), logger: logger)
    firewall = network.firewall
    await firewall.relayIPv6(with: try Self.ownProgram())
    let key = try MeshKey(dataDirectory: data)
    resolver = ResolverSupervisor(
      program: try Self.ownProgram(), path: network.configuration.runPath("names"), servers: configuration.nameServers,
      logger: logger)
    let mesh = Mesh(configuration.meshSettings(key, managers: managers), logger: logger)
    routing = ClusterRouting(
      node: nodeID, publicKey: key.publicKey, network: network, mesh: mesh, resolver: resolver, logger: logger)
    // Skip listeners whose port another program holds. Warren cannot give such a port to a task, or reopen it later.
    var holders: [any PortHolder] = listeners.filter { $0.isOpen || configuration.hasYielded($0.port) }
    if configuration.canYield(.mesh) { holders.append(mesh) }
    ownPorts = try await OwnPortReconciler(holders: holders, record: YieldRecord(dataDirectory: data), logger: logger) {
      [socket = configuration.socket] port in
      guard member != 0 else { return try await remote.requireSecondPort(port, of: nodeID) }
      try await WarrenClient.connected(to: socket) { try await $0.stub.requireSecondPort(port, of: nodeID) }
    }
    var node = try configuration.node()
    var place = ContainerdRuntime.Configuration(cluster: cluster, node: nodeID, dataDirectory: data)
    place.machine = node.description
    place.shareImage = { [socket = configuration.socket] image in
      guard member != 0 else { return try await remote.loadFromPeer(image, on: nodeID) }
      return try await WarrenClient.connected(to: socket) { try await $0.stub.loadFromPeer(image, on: nodeID) }
    }
    place.logDriver = configuration.logDriver
    let warnings = place.warnings
    let dockerRoutes = DockerRoutes(cluster: cluster, node: nodeID, version: WarrenVersion.current)
    ingress = IngressReconciler(
      directory: network.configuration.runPath("ingress"), routes: dockerRoutes, now: { .now }, logger: logger)
    let runtime = ContainerdRuntime(
      configuration: place, client: client, containers: containers,
      images: images, network: network, logger: logger)
    let catalog = CatalogReconciler(
      socket: KeptSocket(directory: network.configuration.runPath("docker")), routes: dockerRoutes, warnings: warnings,
      logDirectory: { runtime.logDirectory($0) }, now: { .now }, logger: logger)
    let volumes = VolumeReconciler(
      directory: "\(data)/volumes", notesDirectory: "\(data)/paths",
      runDirectory: "/run/warren/volumes/\(cluster)-\(nodeID)", logger: logger,
      checkBinds: { [containers] in try await containers.checkMounts($0) })
    let copies = DataCopier(volumes: volumes, containers: containers, now: { .now }, logger: logger)
    let backups = BackupReconciler(
      copies: copies, journal: journal, cacheDirectory: "\(data)/backup-cache", now: { .now },
      report: { try await session.report(nodeID, backups: $0) }, logger: logger)
    let peers = PeerChannel(node: nodeID, logger: logger)
    let grantor = StandbyGrantor(node: nodeID, path: "\(data)/returned-leases.json", journal: journal)
    peers.answerRequests { group, bytes in await grantor.answer(bytes, inGroup: group) }
    let fences = FenceKeeper(directory: network.configuration.runPath("fences"), logger: logger) { rules, container in
      try await rules.write(in: network.namespacePath(container))
    }
    let killTimers = KillTimers(
      directory: network.configuration.runPath("kill-timers"), containerdNamespace: configuration.containerdNamespace)
    let leases = LeaseReconciler(
      node: nodeID, startedAt: node.description.startedAt, path: "\(data)/leases.json", journal: journal,
      fences: fences, setKillTimer: { try await killTimers.kill($0, at: $1) }, warnings: warnings, logger: logger,
      askLeader: { try await session.askForLeases(nodeID, $0) },
      askPeer: { try await peers.request($0, to: $1, in: $2) })
    diskProbe = DiskProbe(dataDirectory: data)
    let secrets = SecretReconciler(directory: "/run/warren/secrets/\(cluster)-\(nodeID)", logger: logger)
    let databases = ReplicationReconciler.Databases(
      copies: copies, runtime: runtime, secrets: secrets, leases: leases,
      runDirectory: network.configuration.runPath("wal"), askLeader: { try await session.askForLeases(nodeID, $0) })
    let replication = ReplicationReconciler(
      volumes: volumes, source: copies, peers: peers, probe: diskProbe, databases: databases, logger: logger,
      giveBack: { try await leases.giveBack($0) }, isFenced: { await leases.isFenced($0) })
    address = AddressReconciler(host: Keepalived(network: network.configuration), logger: logger)
    let challenges = ChallengeResponder(
      namespace: { [network] in network.namespacePath($0) }, isFit: { [address] in await address.isFit }, logger: logger
    )
    let reconcilers = ReconcilerList(
      secrets: secrets, images: ImageReconciler(runtime: runtime), leases: leases, volumes: volumes, copies: copies,
      backups: backups,
      standbys: [grantor, peers, replication], catalog: catalog, ownPorts: ownPorts,
      network: NetworkReconciler(
        .init(node: nodeID, filesDirectory: "\(data)/tasks"), network: network, cluster: routing, logger: logger),
      ingress: [ingress, challenges], address: address)
    node.keys = keys
    node.memberID = member
    agent = Agent(
      configuration: Agent.Configuration(node: node), runtime: runtime, reconcilers: reconcilers, session: session,
      journal: journal, warnings: warnings, now: { .now }, logger: logger)
    recorder = UsageRecorder(directory: configuration.keepsUsageHistory ? "\(data)/usage" : nil, warnings: warnings) {
      .now
    }
    operations = WorkerOperations(
      agent: agent, runtime: runtime, volumes: volumes, copies: copies, backups: backups, replicas: replication,
      grantor: grantor, cluster: routing,
      prober: PortProber(node: nodeID, mesh: mesh, seeds: managers), address: address, recorder: recorder, now: { .now }
    )
    replication.watchWriters { [agent] in await agent.latestTasks }
    await catalog.measure { [operations] in await operations.usage(ofTask: $0) }
  }

  /// Opens the worker's journal. This is separate from `init` because the manager session needs the journal first.
  static func journal(_ configuration: DaemonConfiguration, logger: Logger) async throws -> Worker.Journal {
    try await Worker.Journal.recovering(path: "\(configuration.dataDirectory)/worker.sqlite", logger: logger)
  }

  /// Runs until shutdown. Containers keep running, but a containerd that Warren started is stopped.
  func run() async throws {
    containers.cleanUp()
    try await firstToEnd({ try await containerd.run() }, runAgent)
  }

  /// An alternative to `run` that only removes the tasks that mount data. See `Agent.removeDataTasks`.
  func removeDataTasks(patience: Duration) async throws {
    try await firstToEnd({ try await containerd.run() }) {
      try await firstToEnd({ await client.run() }, { try await agent.removeDataTasks(patience: patience) })
    }
  }

  /// Runs the agent and its containerd client. The client is closed before containerd stops, so that it does not try to
  /// reconnect during containerd's shutdown.
  private func runAgent() async throws {
    try await firstToEnd(
      { await client.run() },
      { try await agent.run() },
      { try await recorder.run(operations) },
      { for await _ in address.changes { await agent.reportEngine() } },
      { for await _ in routing.backendChanges { await ingress.use(await routing.backends) } },
      { await address.watch { await routing.reach(hasSession: await agent.isConnected) } },
      {
        for await _ in ownPorts.changes {
          await routing.retryMeshPorts()
          // Report to the managers, which tell the other nodes if the mesh port has changed.
          await agent.reportEngine()
        }
      })
  }

  /// The helper processes that are needed and do not run. The others have conditions of their own.
  func stoppedHelpers() async -> Set<String> {
    let helpers = ["DNS resolver": await resolver.isDown, "IPv6 relay": await firewall.isRelayDown]
    return Set(helpers.filter(\.value).keys)
  }

  /// The checks that must pass for this node to run containers.
  var healthChecks: [SelfCheck] {
    [
      SelfCheck("containerd") { [client] in _ = try await client.version() },
      SelfCheck("session") { [agent] in
        guard await agent.isConnected else {
          throw WarrenError(.unavailable, "the worker has no session to a manager; see the log")
        }
      },
    ]
  }

  /// Returns the path of this binary, which is also run as the log driver, the resolver and the port relay.
  static func ownProgram() throws -> String {
    guard let path = DaemonSocket.target(of: "/proc/self/exe") else {
      throw WarrenError(.failedPrecondition, "/proc/self/exe does not say where this program is; mount /proc")
    }
    // Linux appends " (deleted)" if the binary was replaced. The new binary is at the same path.
    return path.hasSuffix(" (deleted)") ? String(path.dropLast(" (deleted)".count)) : path
  }

  private static func dockerConfig(_ environment: Environment) -> String {
    environment["DOCKER_CONFIG"].map { "\($0)/config.json" } ?? "\(environment["HOME"] ?? "/root")/.docker/config.json"
  }
}

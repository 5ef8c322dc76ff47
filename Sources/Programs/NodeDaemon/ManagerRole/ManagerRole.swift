import ClusterModel
import ClusterSecurity
import ClusterTLS
import Conditions
import DiskReserve
import Dispatching
import DockerAPI
import Ingress
import Listeners
import Logging
import ManagerAPI
import ManagerCore
import NIOConcurrencyHelpers
import NodeMembership
import Observability
import ProgramSupport
import Protection
import RaftStorage
import ServiceLifecycle
import WarrenAPI
import Worker

/// A manager: the control plane and the API.
struct ManagerRole: NodeRole {
  /// What to do if the data directory holds no node yet.
  enum Purpose: Sendable {
    case initialise
    case join(leaders: [String], JoinSecret?)
    case resume
  }

  let credentials: CurrentCredentials
  private let membership: NodeMembership
  private let control: ControlPlane
  private let apiPorts: YieldingListener?
  private let raftPorts: YieldingListener?
  private let dashboard: DashboardSupervisor
  private let purpose: Purpose
  private let console: Console
  private let logger: Logger

  var configuration: DaemonConfiguration { membership.configuration }
  var cluster: ClusterID { membership.storage.identity.clusterID }
  var bridge: BridgeClaim? { membership.bridge }
  var member: UInt64 { membership.storage.identity.memberID }
  var managerSeeds: [String] { [] }
  var yieldingListeners: [YieldingListener] { [apiPorts, raftPorts].compactMap(\.self) }
  var dashboardProblem: String { dashboard.problem }

  init(_ invocation: DaemonInvocation, as purpose: Purpose, logger: Logger) async throws {
    self.purpose = purpose
    self.logger = logger
    console = invocation.console
    membership = try await DataDirectory(invocation.dataDir).emptied {
      try await NodeMembership.open(invocation, as: purpose, logger: logger)
    }
    let identity = membership.storage.identity
    logger.info(
      "\(membership.event)",
      metadata: [
        "cluster": "\(identity.clusterID)", "node": "\(identity.nodeID)", "version": "\(WarrenVersion.current)",
      ])
    raftPorts = try membership.configuration.listen(on: .raft, for: .managers, logger: logger)
    control = try await ControlPlane.start(membership, range: invocation.clusterRange, ports: raftPorts, logger: logger)
    credentials = CurrentCredentials(control.credentials)
    apiPorts =
      control.credentials == nil ? nil : try membership.configuration.listen(on: .api, for: .api, logger: logger)
    // The API listens on two ports. The dashboard connects to the second, because a user's service may take over the
    // first (default) port.
    let api = membership.configuration.apiListener
    let host = ["", "0.0.0.0", "::"].contains(api.host) ? "127.0.0.1" : api.host
    dashboard = DashboardSupervisor(
      store: control.store, sealer: SecretSealer(keys: membership.sealingKeys),
      api: HostPort(host: host, port: apiPorts?.second.port ?? api.port), logger: logger)
  }

  func renewReserve() async throws { try await membership.storage.renewReserve() }

  func note(_ faults: NodeFaults) {
    control.duties.conditionReader.ownFaults.withLockedValue { $0 = (configuration.nodeID, faults) }
  }

  func session(over network: NetworkSession) -> any ManagerSession {
    LocalFirstSession(
      local: { control.duties.activeDispatcher },
      others: { control.store.view.managerAddresses.filter { $0.node != configuration.nodeID } }, network: network)
  }

  func parts(worker: WorkerNode?, doubts: Doubts) throws -> RoleParts {
    let (store, log, book) = (control.store, control.log, control.book)
    let managers = ManagerListFeed(store: store)
    let relay = worker == nil ? ManagerRelay(configuration: configuration, store: store, logger: logger) : nil
    let prober = PortProber(node: configuration.nodeID, mesh: relay?.mesh)
    let network = try apiNetwork()
    let server = try apiServer(on: network, managers, localNode: worker?.operations, prober: prober)

    var parts = RoleParts(connect: { try await WarrenClient.connected(to: configuration.socket, $0) })
    parts.foundation = control.services + [managers, ClockGuard(log: log, now: { .now }, logger: logger)]
    parts.checks = [SelfCheck("store") { _ = try await log.readBarrier() }]
    parts.certificateExpiries = { CertificateQueries.certificateExpiries(now: store.now(), in: store.view) }
    parts.conditions = { control.duties.conditionReader.conditions(in: store.view) }
    parts.standbys = { control.duties.conditionReader.standbyFigures(in: store.view, now: .now) }
    if let network {
      let standing = StandingWatch(store: store, gate: network.gate, transport: control.transport)
      let others = CertificateCalls(credentials, ofManager: configuration.nodeID, store: store, book: book)
      parts.renewal = CertificateRenewal(
        membership, credentials, others: others, store: store, log: log, book: book, logger: logger)
      parts.serving = [standing, RecordWatch(node: configuration.nodeID, store: store, log: log, doubts: doubts)]
    }
    if let transport = control.transport {
      parts.serving.append(
        RaftCertificates(credentials: credentials, transport: transport, book: book, store: store, logger: logger))
    }
    if let relay { parts.serving.append(relay) }
    if worker == nil { parts.serving.append(FaultWatch(self, store: store)) }
    parts.serving += [
      server,
      dashboard,
      AdminDockerAPI(
        socket: configuration.socket,
        routes: DockerRoutes(cluster: cluster, node: configuration.nodeID, version: WarrenVersion.current),
        store: store,
        logger: logger),
      SocketRegistration(socket: configuration.socket, address: configuration.apiAddress.description),
      Readiness(
        socket: configuration.socket, message: readyMessage, raftAddress: configuration.raftAddress, console: console,
        logger: logger
      ) { await worker?.agent.isConnected ?? true },
      // Services stop in reverse order, so leadership is handed over while the other services are still running.
      HandOver(log: log),
    ]
    return parts
  }

  /// Creates the API's TCP listener, and the gate that presents this node's certificate and verifies clients.
  /// - Throws: if another program listens on the port.
  private func apiNetwork() throws -> APIServer.Network? {
    // Without a certificate, this node cannot serve TLS. The reason has been logged.
    if credentials.value == nil { return nil }
    let address = configuration.apiListener
    let listener = try apiPorts?.second ?? TCPListener(host: address.host, port: address.port)
    let trust = StoredTrust(control.store)
    let gate = ConnectionGate(credentials: credentials, now: { .now }, logger: logger, standing: { trust.standing }) {
      trust.verifier
    }
    return APIServer.Network(listener: listener, firstPort: apiPorts, gate: gate)
  }

  private func apiServer(
    on network: APIServer.Network?, _ managers: ManagerListFeed, localNode: (any NodeOperations)?, prober: PortProber
  ) throws -> APIServer {
    let (store, log) = (control.store, control.log)
    let workers = ConnectedWorkers()
    let sessions = WorkerSessionService(
      dispatcher: { try control.duties.dispatcher() }, workers: workers, managers: managers,
      timing: SessionTiming(downAfter: configuration.nodeDownAfter, savesTraffic: configuration.raftProfile == "wan"),
      isCallerManager: { AuthorizedCall.current?.caller.identity.map { $0.role == .manager } },
      traffic: { AuthorizedCall.current?.traffic },
      identify: { _ in try AuthorizedCall.callingNode() })
    var api = ManagerAPI(
      store: store, log: log, overview: { log.overview }, rollCall: { await log.rollCall() },
      identity: .init(
        node: configuration.nodeID, raftAddress: configuration.raftAddress.description, version: WarrenVersion.current),
      localNode: localNode, workers: workers,
      nodes: NodeAdmission(store: store, now: { .now }, sealingKeys: membership.sealingKeys),
      common: CommonSettings(nodeDown: configuration.nodeDownAfter, raftProfile: configuration.raftProfile),
      activity: control.duties.activity)
    api.portProbing = .init(tls: ManagerTLS(credentials, now: { .now })) { await prober.unreached(of: $0) }
    api.conditionReader = control.duties.conditionReader
    api.forecaster = control.duties.forecaster
    api.alertSender = control.duties.alertSender
    api.eventLog = control.events
    api.dashboard = network == nil ? nil : dashboard
    api.isDiskFull = { [directory = membership.storage.location.directory] in Allocation.isFull(at: directory) }
    control.duties.attach(to: api.copier)
    control.duties.attach(images: api)
    control.duties.attach(workers: { [api] in try? api.operations(on: $0, for: "") })
    let backups = BackupContext(
      store: store, nodes: api.copier, sealer: SecretSealer(keys: membership.sealingKeys), node: configuration.nodeID,
      dataDirectory: configuration.dataDirectory, logger: logger,
      exportImage: { [api] in try await api.export($0, to: $1) }, state: { [api] in try await api.currentState() })
    api.backups = backups
    control.duties.attach(backups)
    let forwarding = LeaderForwarding(
      store: store, log: log, duties: control.duties, book: control.book, credentials: credentials)
    return try APIServer(
      api: api, services: [sessions], interceptors: [ReadConsistency(), forwarding], socketPath: configuration.socket,
      network: network, now: { .now }, logger: logger)
  }

  private var readyMessage: String {
    let socket = configuration.socket == DaemonSocket.defaultPath ? "" : " --socket \(configuration.socket)"
    let head =
      switch purpose {
      case .initialise: "✓ Cluster initialized successfully"
      case .join where membership.isNew: "✓ Manager joined the cluster: \(configuration.nodeID)"
      case .join, .resume: "✓ Node resumed: \(configuration.nodeID)"
      }
    return """
      \(head)
        Cluster ID: \(cluster)
        Node ID: \(configuration.nodeID)
        Socket: \(configuration.socket)

      Next steps:
        warren node list\(socket)
        warren compose\(socket) up -d    (in a project's directory)
        warren node add root@HOST    (to add a machine)

      """
  }
}

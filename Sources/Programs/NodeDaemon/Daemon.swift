import ClusterModel
package import ClusterSecurity
import CoreMetrics
import Glibc
import HostNetwork
import Listeners
package import Logging
import NIOCore
import NIOPosix
import Observability
import ServiceLifecycle
import Worker

/// Builds a node of any role, and runs it until a signal arrives, its role changes or it is removed from the cluster.
package enum Daemon {
  /// Reads the join token. Not called when the node has changed its role since it joined.
  package typealias TokenSource = () throws -> JoinSecret?

  /// The command that started the daemon. If the data directory already holds a node, any command restarts that node.
  package enum Command {
    case initCluster
    case joinManager(leaders: [String], token: TokenSource)
    case startWorker(managers: [String], token: TokenSource)
    case start
  }

  package static func run(_ command: Command, _ invocation: DaemonInvocation, logger: Logger) async throws {
    let directory = DataDirectory(invocation.dataDir)
    if invocation.detaches {
      return try await SupersededWriters.stop(in: directory, logger: logger) {
        try await detach(command, invocation, logger: logger)
      }
    }
    OpenFiles.raiseLimit()
    SystemdNotifier.prepare()
    // systemd does not set HOME, and credential helpers keep their state there.
    if let user = getpwuid(geteuid()) { setenv("HOME", user.pointee.pw_dir, 0) }
    // One node needs few event loops; each costs a thread and its memory.
    NIOSingletons.groupLoopCountSuggestion = 2
    let registry = PrometheusRegistry()
    MetricsSystem.bootstrap(registry)
    try await SupersededWriters.stop(in: directory, logger: logger) {
      try await serve(command, invocation, registry, logger: logger)
    }
  }

  private static func serve(
    _ command: Command, _ invocation: DaemonInvocation, _ registry: PrometheusRegistry, logger: Logger
  ) async throws {
    let role = try await openRole(for: command, invocation, logger: logger)
    let configuration = role.configuration
    let doubts = Doubts()
    var metricsAddress = configuration.metricsAddress
    var metrics: YieldingListener?
    do { metrics = try configuration.listen(on: .metrics, for: .metrics, logger: logger) } catch {
      logger.warning("observability.off", metadata: ["error": "\(error)"])
      metricsAddress = nil
    }
    let worker = configuration.runsContainers ? try await makeWorker(role, doubts, metrics, logger: logger) : nil
    // If the cluster was recovered without this manager, close the journal so that `SupersededWriters` can open it.
    defer { if SupersededMark(configuration.dataDirectory).exists { worker?.journal.close() } }
    let parts = try role.parts(worker: worker, doubts: doubts)

    // Services start in this order and stop in reverse, so the Raft log outlives everything that writes to it.
    var services = parts.foundation
    if let worker { services += [worker, FaultWatch(role, worker: worker)] }
    if let address = metricsAddress {
      let disk = SelfCheck("disk") { try DiskRoom.check(configuration.dataDirectory) }
      var pages = ObservabilityPages(registry: registry, checks: parts.checks + [disk] + (worker?.healthChecks ?? []))
      if let worker { pages.usage = { await worker.operations.usage() } }
      pages.certificateExpiries = parts.certificateExpiries
      pages.conditions = parts.conditions
      pages.standbys = parts.standbys
      services.append(
        ObservabilityServer(
          host: address.host, port: address.port, isRequired: configuration.metricsAddressIsRequired, ports: metrics,
          pages: pages, logger: logger))
    }
    var watch: RoleWatch?
    if let renewal = parts.renewal, let identity = role.credentials.value?.identity {
      let roles = RoleWatch(
        identity: identity, doubts: doubts, renewal: renewal, credentials: role.credentials, agent: worker?.agent,
        logger: logger)
      services += [renewal, roles]
      watch = roles
    }
    let stop = await StopOnSignal(configuration, agent: worker?.agent, logger: logger, connect: parts.connect)
    try await DaemonParts.run(services + parts.serving + [Memory(), stop], logger: logger)
    logger.info("daemon.stopped")
    if let watch { try Succession.run(after: watch.verdict, of: watch.identity, invocation, isStopping: stop.wasAsked) }
  }

  private static func detach(_ command: Command, _ invocation: DaemonInvocation, logger: Logger) async throws {
    if Detachment.hasBegun { return try await Detachment.finish(invocation) }
    let directory = DataDirectory(invocation.dataDir)
    try await SystemdUnit.checkUsable(for: directory)
    // Stop the unit first. It may be in a restart loop, and would start the node before the data directory is complete.
    if await SystemdUnit.runs(directory) {
      try await Tool.check("systemctl", ["stop", SystemdUnit.name], timeout: SystemdUnit.jobTimeout)
    }
    var isNew = false
    if case .nobody = try directory.occupant() { isNew = true }
    let role = try await openRole(for: command, invocation, logger: logger)
    throw withExtendedLifetime(role) { Detachment.goOn(invocation, created: isNew ? command : nil) }
  }

  /// Opens the node as a manager or a worker. The role comes from the data directory and not from the command, because
  /// a promoted or demoted node is still started with its original command.
  private static func openRole(
    for command: Command, _ invocation: DaemonInvocation, logger: Logger
  ) async throws -> any NodeRole {
    let directory = DataDirectory(invocation.dataDir)
    switch command {
    case .initCluster, .joinManager:
      if try directory.wasDemoted() {
        var demoted = invocation
        (demoted.addresses, demoted.managerSettings) = (DaemonSettings(), DaemonSettings())
        demoted.clusterRange = nil
        return try await WorkerRole(demoted, logger: logger)
      }
      guard case .joinManager(let leaders, let token) = command else {
        return try await ManagerRole(invocation, as: .initialise, logger: logger)
      }
      return try await ManagerRole(invocation, as: .join(leaders: leaders, try token()), logger: logger)
    case .startWorker(let managers, let token):
      if try directory.wasPromoted() { return try await resumeManager(invocation, logger: logger) }
      return try await WorkerRole(invocation, managers: managers, token: try token(), logger: logger)
    case .start:
      try directory.finishTransition()
      guard case .worker = try directory.occupant() else { return try await resumeManager(invocation, logger: logger) }
      if let option = invocation.managerOption {
        throw WarrenError(
          .invalidArgument, "\(invocation.dataDir) belongs to a worker, and \(option) is a manager's; leave it out")
      }
      return try await WorkerRole(invocation, logger: logger)
    }
  }

  /// Resumes a manager. If a promoted worker fails in its first start as a manager, the promotion is reverted.
  private static func resumeManager(_ invocation: DaemonInvocation, logger: Logger) async throws -> any NodeRole {
    let directory = DataDirectory(invocation.dataDir)
    let prepared = try directory.preparedNode()
    do { return try await ManagerRole(invocation, as: .resume, logger: logger) } catch {
      // Do not revert if the cause may be a bad option, lost data or another daemon that uses the directory.
      guard let prepared, let settings = try directory.settings(), settings.changedRole == true,
        invocation.settings == DaemonSettings(), (error as? WarrenError)?.code != .dataLoss, try !directory.isInUse()
      else { throw error }
      let configuration = try DaemonConfiguration(nodeID: prepared, dataDirectory: directory.path, settings: settings)
      try await Promotion(configuration: configuration, logger: logger).revert(because: error)
      throw Succession.restart(invocation)
    }
  }

  private static func makeWorker(
    _ role: any NodeRole, _ doubts: Doubts, _ metrics: YieldingListener?, logger: Logger
  ) async throws -> WorkerNode {
    let journal = try await WorkerNode.journal(role.configuration, logger: logger)
    let network = NetworkSession(
      seeds: role.managerSeeds, journal: journal, logger: logger, refused: { doubts.raise() },
      dial: ManagerConnections(credentials: role.credentials).dial)
    let keys = role.credentials.value.map { [$0.certificate.keyFingerprint] } ?? []
    let worker = try await WorkerNode(
      role.configuration, of: role.cluster, bridge: role.bridge, keys: keys, member: role.member,
      managers: role.managerSeeds,
      listeners: role.yieldingListeners + [metrics].compactMap(\.self),
      journal: journal, session: role.session(over: network), remote: network, logger: logger)
    await network.serve(worker.operations)
    return worker
  }
}

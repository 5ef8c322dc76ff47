import ClusterDNS
package import ClusterModel
import Foundation
package import Logging
import Metrics
import Sockets

/// Starts the node's resolver process and gives it the zone and each container's sockets.
///
/// Both the daemon and the resolver hold the sockets, so no query is lost while either process is replaced. A starting
/// daemon takes the sockets from the running resolver, and then starts a new resolver of the daemon's version.
package actor ResolverSupervisor {
  package struct Container: Sendable {
    let address: IPv4Address
    let namespace: String
    let servers: [String]

    /// - Parameter servers: the container's own DNS servers.
    package init(address: IPv4Address, namespace: String, servers: [String]) {
      self.address = address
      self.namespace = namespace
      // The resolver must not ask itself.
      self.servers = servers.filter { IPv4Address($0).map { $0 != ClusterResolver.address } ?? false }
    }
  }

  private struct Client {
    var address: IPv4Address
    var sockets: ResolverSockets
  }

  private static let timeoutSeconds = 5
  /// The maximum number of a container's concurrent queries to its own servers. Further queries wait.
  private static let upstreamSockets = 64
  /// nftables rules that redirect port 53 to the resolver's port without connection tracking.
  private static let redirect =
    "add table ip warren\ndelete table ip warren\ntable ip warren { chain dns { type filter hook output priority -300; "
    + ["udp", "tcp"].map { name in
      let (address, port) = (ClusterResolver.address, ClusterResolver.port)
      return
        "ip daddr \(address) \(name) dport 53 \(name) dport set \(port); ip saddr \(address) \(name) sport \(port) \(name) sport set 53; "
    }.joined() + "}; }\n"

  private let executor = QueueExecutor("warren.resolver")
  package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }
  private let program: String
  private let path: String
  private let servers: [String]
  private let logger: Logger
  private var range: ClusterRange?
  private var zone: [String: ZoneService] = [:]
  /// The address and sockets of each container, by its id.
  private var clients: [String: Client] = [:]
  private var containers: [String: Container] = [:]
  private var channel: ResolverChannel?
  private var launch: Task<Void, any Error>?
  private var hasTakenOver = false
  private let losses = AsyncStream.makeWakeUps()

  /// - Parameters:
  ///   - program: this program's path.
  ///   - path: the unix socket that the resolver listens on.
  ///   - servers: the upstream DNS servers; if empty, those of the node.
  package init(program: String, path: String, servers: [String], logger: Logger) {
    (self.program, self.path, self.servers, self.logger) = (program, path, servers, logger)
  }

  /// Restarts the resolver whenever it ends, until the task is cancelled. Cancellation leaves the resolver running.
  package func run() async {
    var backoff = ExponentialBackoff(.milliseconds(10)...(.seconds(5)))
    var started = ContinuousClock.now
    for await _ in losses.stream {
      if ContinuousClock.now - started > .seconds(30) { backoff.reset() }
      guard (try? await Task.sleep(for: backoff.next())) != nil else { break }
      started = .now
      do { try await start() } catch {
        logger.error("resolver.not-started", metadata: ["error": "\(error)"])
        losses.continuation.yield()
      }
    }
    channel.take()?.socket.shutDown()
  }

  /// Whether containers need the resolver, and it does not run.
  package var isDown: Bool { channel == nil && !containers.isEmpty }

  package func apply(_ update: RoutingUpdate) {
    if exchange(&range, with: update.range) != update.range { send(configuration) }
    var (updated, removed) = ([String: ZoneService](), [String]())
    for (id, route) in update.routes {
      let service = route == ServiceRoute() ? nil : ZoneService(route)
      guard exchange(&zone[id.rawValue], with: service) != service else { continue }
      if let service { updated[id.rawValue] = service } else { removed.append(id.rawValue) }
    }
    if !updated.isEmpty || !removed.isEmpty { send(.services(updated: updated, removed: removed)) }
  }

  /// Sets the full list of containers that the resolver serves. Called when the daemon starts.
  package func restore(_ containers: [String: Container]) async {
    self.containers = containers
    do {
      try await start()
      keep(containers.keys.contains)
      for (id, container) in containers where clients[id] == nil { try await attach(id, container) }
    } catch {
      logger.error("resolver.not-restored", metadata: ["error": "\(error)"])
      losses.continuation.yield()
    }
  }

  /// Answers the container's queries from now on.
  package func attach(_ container: String, _ network: Container) async throws {
    let namespace = network.namespace
    async let redirected: Void = Ruleset.load(Self.redirect, in: namespace)
    let sockets: ResolverSockets
    do { sockets = try ResolverSockets(in: namespace) } catch {
      throw WarrenError(.internalError, "could not open the DNS sockets of container \(container); \(error)")
    }
    containers[container] = network
    clients[container] = Client(address: network.address, sockets: sockets)
    serve(container)
    try await start()
    try await redirected
  }

  /// Closes the sockets of containers for which `isKept` is false. Open sockets would keep their namespaces alive.
  package func keep(_ isKept: (String) -> Bool) {
    containers = containers.filter { isKept($0.key) }
    for container in clients.keys where !isKept(container) {
      clients[container] = nil
      send(.close(container: container))
    }
  }

  private var configuration: ResolverChannel.Message { .configure(range: range?.description ?? "", servers: servers) }

  /// Starts the resolver, unless this daemon has already started one or no container needs it.
  private func start() async throws {
    if let launch { return try await launch.value }
    guard channel == nil else { return }
    let task = Task { try await launchResolver() }
    launch = task
    defer { launch = nil }
    try await task.value
  }

  private func launchResolver() async throws {
    let predecessor = exchange(&hasTakenOver, with: true) ? nil : takeOver()
    // The old resolver keeps answering until this connection ends.
    defer { predecessor?.socket.shutDown() }
    if clients.isEmpty { return }
    let socket = try await spawn()
    socket.set(SO_SNDTIMEO, to: timeval(tv_sec: Self.timeoutSeconds, tv_usec: 0))
    let channel = ResolverChannel(socket)
    self.channel = channel
    Thread.detachNewThread { [weak self] in
      while let (message, _) = try? channel.receive() {
        guard case .counts(let counts) = message else { continue }
        for (outcome, count) in counts.prefix(16) {
          Counter(label: "warren_dns_queries_total", dimensions: [("outcome", outcome)]).increment(by: count)
        }
      }
      Task { [self] in await self?.lost(channel) }
    }
    // Send the zone before the sockets, or the resolver would answer NXDOMAIN for names that it does not know yet.
    send(configuration)
    send(.services(updated: zone, removed: []))
    for id in clients.keys { serve(id) }
  }

  /// Sends a container's sockets to the resolver. If the container has its own DNS servers, also sends sockets in its
  /// network namespace, because those servers may be on its loopback or behind its VPN.
  private func serve(_ id: String) {
    guard channel != nil, let client = clients[id] else { return }
    if let container = containers[id], !container.servers.isEmpty {
      do {
        for _ in 0..<Self.upstreamSockets {
          let sockets = try ResolverSockets(unboundIn: container.namespace)
          send(.forward(container: id, servers: container.servers), with: sockets)
        }
      } catch { logger.error("resolver.sockets-not-opened", metadata: ["container": "\(id)", "error": "\(error)"]) }
    }
    send(.serve(container: id, address: client.address), with: client.sockets)
  }

  /// Starts the resolver process, and returns a connection to it. The connection closes if the process fails to start.
  private func spawn() async throws -> Socket {
    let (listener, connection) = (try Socket(AF_UNIX, .stream), try Socket(AF_UNIX, .stream))
    unlink(path)
    try listener.bind(to: RawAddress(path: path))
    guard chmod(path, 0o600) == 0 else { throw SystemError() }
    try listener.listen()
    try connection.connect(to: RawAddress(path: path))
    try await Tool.detach(program, [ClusterResolver.argument], input: listener.descriptor)
    withExtendedLifetime(listener) {}
    return connection
  }

  /// Takes the sockets of a resolver that an earlier daemon started.
  private func takeOver() -> ResolverChannel? {
    guard let socket = try? Socket(AF_UNIX, .stream) else { return nil }
    socket.setTimeout(seconds: Self.timeoutSeconds)
    let old = ResolverChannel(socket)
    guard (try? socket.connect(to: RawAddress(path: path))) != nil, (try? old.send(.handOver)) != nil else {
      return nil
    }
    while let (message, sockets) = try? old.receive() {
      if case .handedOver = message { break }
      if case .serve(let container, let address) = message, let sockets {
        clients[container] = Client(address: address, sockets: sockets)
      }
    }
    return old
  }

  private func send(_ message: ResolverChannel.Message, with sockets: ResolverSockets? = nil) {
    guard let channel else { return }
    do { try channel.send(message, with: sockets) } catch {
      // The resolver may be stalled rather than dead. Have the next launch take its sockets and end it, so that it
      // cannot keep answering from an outdated zone.
      hasTakenOver = false
      lost(channel)
    }
  }

  private func lost(_ old: ResolverChannel) {
    guard channel?.socket === old.socket else { return }
    channel.take()?.socket.shutDown()
    logger.warning("resolver.lost")
    losses.continuation.yield()
  }
}

extension ZoneService {
  fileprivate init(_ route: ServiceRoute) {
    self.init()
    isRoundRobin = route.record?.isRoundRobin ?? false
    if let record = route.record { (name, virtualIP, networks) = (record.name, record.virtualIP, record.networks) }
    let backends = Set(route.targets.map(\.id))
    tasks = route.endpoints.map { endpoint in
      let label = endpoint.slot > 0 ? String(endpoint.slot) : endpoint.node.rawValue
      var task = Task(address: endpoint.address, label: label, hostname: endpoint.hostname, networks: endpoint.networks)
      (task.isBackend, task.isInternal) = (
        backends.contains(endpoint.id), route.confined.contains(endpoint.id) || endpoint.hasOwnDNS
      )
      task.rank = task.isBackend ? 3 : endpoint.state == .onBridge ? 0 : endpoint.state == .stopping ? 1 : 2
      task.isInStack = endpoint.isInStack
      task.ownAddress = endpoint.fixedAddress ?? (endpoint.isInStack ? endpoint.address : nil)
      return task
    }
  }
}

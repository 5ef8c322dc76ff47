package import ClusterModel
import Glibc
package import Logging
import Metrics
import Sockets

/// A node's end of the WireGuard mesh. It configures the WireGuard device to match the `MeshPlan`, and performs the
/// actions that `MeshPaths` returns. The device outlives the daemon.
package actor Mesh {
  package struct Settings: Sendable {
    package var device: String
    package var privateKey: [UInt8]
    /// The port from `--mesh-port`; nil takes 51820, or the next free one.
    package var port: UInt16?
    /// Whether the node only relays, and runs no containers.
    package var isRelayOnly = false
    /// The file that stores each peer's last working endpoint.
    package var endpointsFile: String
    package var managerHosts: [String] = []

    package init(device: String, privateKey: [UInt8], endpointsFile: String) {
      (self.device, self.privateKey, self.endpointsFile) = (device, privateKey, endpointsFile)
    }
  }

  /// The state of the mesh, for the rest of the node.
  package struct Report: Equatable, Sendable {
    package var health: [NodeID: PeerHealth] = [:]
    package var paths: [NodeID: MeshPeerStatus.Path] = [:]
    package var droppingProbes: [NodeID] = []
    package var port: UInt16
    /// Why the WireGuard device is missing although the node needs one.
    package var problem: String?
  }

  private enum Event {
    case tick
    case packet(ProbePacket, from: IPv4Address)
  }

  private let executor = QueueExecutor("warren.mesh")
  package nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }
  /// Yields whenever `report` changes.
  package nonisolated var changes: AsyncStream<Void> { signal.stream }
  package private(set) var report: Report

  private var settings: Settings
  private let logger: Logger
  private let start = ContinuousClock.now
  private let events = AsyncStream.makeStream(of: Event.self, bufferingPolicy: .bufferingNewest(4096))
  private let signal = AsyncStream.makeWakeUps()
  private var paths: MeshPaths?
  private var link: MeshLink?
  private var socket: ProbeSocket?
  private var isConfigured = false
  private var announced: (serving: Set<IPv4Address>, inUse: [NodeID: Set<IPv4Address>]) = ([], [:])
  private var announcedTasks: PeerTasks?
  private var reservedPorts: Set<UInt16> = []
  private var handshakes: [NodeID: Timestamp] = [:]
  private var savedEndpoints: [NodeID: HostPort]
  private var timer: Task<Void, any Error>?
  private var lookup: Task<Void, Never>?
  private var nextLookup = Duration.zero
  private var nextOpening = Duration.zero
  private var echo: UDPEcho?
  private var echoing: Task<Void, any Error>?
  /// Ports that the mesh gave up to a service and later took back. They are free, even if `reservedPorts` lists them.
  private var returnedPorts: Set<UInt16> = []
  /// The default mesh port, if a new device had to use another port because a task publishes the default. The device
  /// must then move to the matching `OwnPort.secondPort`, the only other port that firewalls admit.
  package private(set) var displacedPort: UInt16?

  private var now: Duration { .now - start }

  package init(_ settings: Settings, logger: Logger) {
    (self.settings, self.logger) = (settings, logger)
    report = Report(port: settings.port ?? Underlay.defaultPort)
    savedEndpoints = MeshSurroundings.loadEndpoints(from: settings.endpointsFile)
  }

  /// Handles ticks and probes until the task is cancelled.
  package func run() async {
    for await event in events.stream {
      switch event {
      case .tick: await tick()
      case .packet(let packet, let address):
        guard let peer = paths?.plan.peers.values.first(where: { $0.address == address }) else { continue }
        let (now, wakeUp) = (now, paths?.wakeUp)
        perform(paths?.receive(packet, from: peer.id, now: now) ?? [])
        if paths?.wakeUp != wakeUp { scheduleTick() }
      }
      updateReport()
    }
    timer?.cancel()
    socket = nil
  }

  /// - Parameters:
  ///   - plan: nil removes the device.
  ///   - reservedPorts: UDP ports that a new device must not take.
  package func follow(_ plan: MeshPlan?, reservedPorts: Set<UInt16> = []) {
    self.reservedPorts = reservedPorts
    guard let plan else {
      if paths != nil || !isConfigured { try? RoutingSocket().deleteLink(settings.device) }
      (paths, link, socket, isConfigured, report.problem) = (nil, nil, nil, true, nil)
      return updateReport()
    }
    guard plan != paths?.plan else { return }
    if plan.peers != paths?.plan.peers { nextLookup = .zero }
    if plan.own.address != paths?.plan.own.address { socket = nil }
    if paths == nil {
      paths = MeshPaths(plan: plan)
      paths?.surroundings = MeshSurroundings(managerHosts: settings.managerHosts, remembered: savedEndpoints)
      announce(serving: announced.serving, inUse: announced.inUse, tasks: announcedTasks)
    }
    paths?.replan(plan)
    isConfigured = false
    events.continuation.yield(.tick)
  }

  /// Restores the device's routes, which the kernel deletes when the node's address is removed.
  package func repair() {
    isConfigured = false
    nextOpening = .zero
    events.continuation.yield(.tick)
  }

  /// Tells the peers which local tasks are serving, and which of the peers' tasks this node routes to.
  package func announce(serving: Set<IPv4Address>, inUse: [NodeID: Set<IPv4Address>], tasks: PeerTasks?) {
    let now = now
    announced = (serving, inUse)
    announcedTasks = tasks
    perform(paths?.announce(serving: serving, inUse: inUse, tasks: tasks, now: now) ?? [])
  }

  /// Waits until no peer routes new connections to `address`. `isPatient` allows enough time for a peer to restart.
  package func drain(_ address: IPv4Address, isPatient: Bool) async throws {
    let end = now + (isPatient ? MeshPaths.restartGrace : .seconds(1))
    for round in 1... {
      let now = now
      guard now < end, link != nil, let users = paths?.users(of: address, now: now), !users.isEmpty else { return }
      // Ask again periodically, because a probe may be lost.
      if round.isMultiple(of: 10) {
        for user in users { perform(paths?.probe(user, wantsStatus: true, now: now) ?? []) }
      }
      try await Task.sleep(for: .milliseconds(25))
    }
  }

  /// After adopting an earlier daemon's device, waits up to a second for the peers to report their serving tasks. The
  /// journal may be older than the installed firewall rules, so rules built from the journal alone could be stale.
  package func settle() async throws {
    let end = now + .seconds(1)
    while now < end, report.problem == nil, link?.wasAdopted != false, paths?.isSettled == false {
      try await Task.sleep(for: .milliseconds(10))
    }
  }

  /// The status of each peer. Throws `failedPrecondition` with the reason if the mesh is not working.
  package func peers() throws(WarrenError) -> [MeshPeerStatus] {
    if let problem = report.problem { throw WarrenError(.failedPrecondition, problem) }
    guard let paths else { return [] }
    return paths.plan.peers.keys.sorted().map { id in
      var status = paths.status(of: id, now: now)
      status.lastHandshake = handshakes[id]
      return status
    }
  }

  /// Moves the WireGuard device to its fallback port if a service publishes the usual port (`own.isYielded`), or back
  /// to the usual port otherwise. WireGuard sessions survive the move.
  /// - Throws: `failedPrecondition` when another program has the port.
  package func move(_ own: OwnPort) throws {
    let port = own.isYielded ? own.secondPort : own.port
    echo = nil
    if let device = link?.device, try device.read().port != port {
      // Check the port first, because a device that fails to bind loses its old port too.
      try HostPorts.check([own.isYielded ? own.secondListener : own.firstListener])
      try device.setIdentity(privateKey: settings.privateKey, port: port)
      let now = now
      perform(paths?.greetPeers(now: now) ?? [])
    }
    settings.port = own.isYielded ? port : nil
    if !own.isYielded { returnedPorts.insert(port) }
    displacedPort = nil
    report.port = port
    signal.continuation.yield()
  }

  /// Echoes UDP on `port` for 15 seconds, long enough for the other nodes to test the port once with `reaches`.
  /// - Returns: false when another program has the port.
  package func answerProbes(on port: UInt16) -> Bool {
    // A node outside the mesh does not bind the port: no peer will test it, and another daemon may need the port.
    if paths == nil || report.port == port { return true }
    echo = echo ?? (try? UDPEcho(port: port))
    echoing?.cancel()
    echoing = Task {
      let end = now + .seconds(15)
      while echo != nil, now < end {
        echo?.answerPending()
        try await Task.sleep(for: UDPEcho.pollInterval)
      }
      if !Task.isCancelled { echo = nil }
    }
    return echo != nil
  }

  /// Whether this node would still reach the peer if the peer moved to this port.
  package func reaches(_ peer: NodeID, on port: UInt16) async -> Bool {
    let hosts = paths?.dialedHosts(of: peer) ?? []
    if hosts.isEmpty { return true }
    if await UDPEcho.answers(at: hosts.map { HostPort(host: $0, port: Int(port)) }) { return true }
    // A peer that has already moved to the port no longer echoes. It counts as reachable: the test ran before it moved.
    // And a peer that has just joined may have turned out to be behind NAT.
    return paths?.plan.peers[peer]?.port == port || paths?.dialedHosts(of: peer).isEmpty == true
  }

  private func tick() async {
    guard paths != nil else { return }
    defer { scheduleTick() }
    do {
      if link == nil {
        guard now >= nextOpening else { return }
        try await open()
      }
      try step()
      report.problem = nil
    } catch {
      let problem =
        (error as? WarrenError)?.message
        ?? "the WireGuard device \(settings.device) failed; \(error); see: warren doctor"
      if exchange(&report.problem, with: problem) != problem {
        logger.error("mesh.failed", metadata: ["error": "\(problem)"])
      }
      // If a working device has just failed, recreate it immediately. If opening the device failed, retry in 2 s.
      nextOpening = now + (link == nil ? .seconds(2) : .zero)
      (link, socket) = (nil, nil)
      signal.continuation.yield()
    }
  }

  private func open() async throws {
    let opened = try await MeshLink.open(settings, reserved: reservedPorts.subtracting(returnedPorts))
    let chosen = try opened.device.read().port
    // A service may have arrived, and bound its port, while the device was being opened.
    let skipped = reservedPorts.subtracting(returnedPorts).filter { $0 >= Underlay.defaultPort && $0 < chosen }
    displacedPort = settings.port == nil && !opened.wasAdopted ? skipped.min() : nil
    guard paths != nil else { return try RoutingSocket().deleteLink(settings.device) }
    // The mesh's port may have changed while the device was being opened.
    if let port = settings.port, chosen != port {
      try opened.device.setIdentity(privateKey: settings.privateKey, port: port)
    }
    (link, isConfigured) = (opened, false)
    paths?.deviceMTU = opened.mtu
    paths?.reset()
    logger.info(
      opened.wasAdopted ? "mesh.adopted" : "mesh.started",
      metadata: ["implementation": "\(opened.device.implementation)"])
  }

  private func step() throws {
    guard let plan = paths?.plan, let device = link?.device else { return }
    if now >= nextLookup { lookAround(plan) }
    if !isConfigured, let surroundings = paths?.surroundings { try link?.configure(plan, surroundings) }
    isConfigured = true
    if socket == nil {
      socket = try ProbeSocket(device: settings.device, address: plan.own.address) { [sink = events.continuation] in
        sink.yield(.packet($0, from: $1))
      }
    }
    let state = try device.read()
    let present = plan.peers.compactMapValues { state.peers[$0.publicKey] }
    if present.count != plan.peers.count || present.count != state.peers.count { isConfigured = false }
    // WireGuard changes a peer's endpoint by itself when the peer roams, so the allowed IPs may be out of date.
    let hasRoamed = plan.peers.values.contains { peer in
      present[peer.id].map { $0.allowedIPs != plan.allowedIPs(of: peer, at: $0.reading.endpoint) } ?? false
    }
    if hasRoamed, let surroundings = paths?.surroundings { try link?.configure(plan, surroundings) }
    handshakes = present.compactMapValues(\.lastHandshake)
    if exchange(&report.port, with: state.port) != state.port { signal.continuation.yield() }
    let now = now
    perform(paths?.tick(present.mapValues(\.reading), now: now) ?? [])
    guard let paths else { return }
    let mtus = plan.peers.values.flatMap { peer in peer.blocks.map { ($0, paths.mtu(to: peer.id)) } }
    try link?.setMTUs(Dictionary(mtus) { $1 }, plan)
    // Save only the endpoints that the managers did not supply, so that an idle node writes nothing.
    let learned = paths.surroundings.remembered.filter { plan.peers[$0.key]?.hosts.contains($0.value.host) == false }
    if exchange(&savedEndpoints, with: learned) != learned {
      try? MeshSurroundings.save(learned, to: settings.endpointsFile)
    }
  }

  /// Reads this machine's addresses, and resolves the managers' names if they are unresolved or a peer is unreachable.
  private func lookAround(_ plan: MeshPlan) {
    nextLookup = now + .seconds(10)
    paths?.surroundings.readInterfaces(outside: plan.range)
    // Reconfigure the device, because another program may have flushed a route or an address.
    isConfigured = false
    let isLost = report.paths.values.contains(.unreachable)
    let names = Set(plan.peers.values.flatMap(\.hosts) + settings.managerHosts).filter {
      !IPAddressText.isValid($0) && (isLost || paths?.surroundings.resolved[$0] == nil)
    }
    guard lookup == nil, !names.isEmpty else { return }
    lookup = Task {
      for name in names {
        let found = (try? await offloaded { MeshSurroundings.resolve(name) }) ?? []
        if !found.isEmpty || paths?.surroundings.resolved[name] == nil { paths?.surroundings.resolved[name] = found }
      }
      lookup = nil
    }
  }

  private func scheduleTick() {
    let delay = min(paths?.wakeUp.map { $0 - now } ?? PeerPath.tickInterval, PeerPath.tickInterval)
    timer?.cancel()
    timer = Task { [sink = events.continuation] in
      try await ContinuousClock().tick(every: delay)
      sink.yield(.tick)
    }
  }

  private func perform(_ actions: [MeshPaths.Action]) {
    guard let plan = paths?.plan, let link else { return }
    for action in actions {
      do {
        switch action {
        case .send(let id, let packet): if let peer = plan.peers[id] { socket?.send(packet, to: peer.address) }
        case .move(let id, let endpoint):
          if let peer = plan.peers[id] { try link.move(peer, to: endpoint, plan) }
        case .restart(let id, let endpoint): if let peer = plan.peers[id] { try link.restart(peer, at: endpoint, plan) }
        }
      } catch {
        // Only log the error: the next tick finds out whether the device is gone.
        logger.debug("mesh.change-failed", metadata: ["error": "\(error)"])
      }
    }
  }

  private func updateReport() {
    var new = report
    (new.health, new.paths) = (paths?.health ?? [:], [:])
    new.droppingProbes = paths?.peersDroppingProbes(now: now) ?? []
    if let paths {
      // While a direct path is being tested, keep reporting the previous paths.
      new.paths =
        paths.wakeUp != nil ? report.paths : paths.plan.peers.mapValues { paths.status(of: $0.id, now: now).path }
      if report.problem != nil, link == nil { new.health = new.health.mapValues { _ in PeerHealth(isSilent: true) } }
    }
    guard new != report else { return }
    for (id, path) in new.paths
    where path != report.paths[id] && (report.paths[id] ?? .idle != .idle || path != .unreachable) {
      logger.log(
        level: path == .unreachable ? .warning : .info, "mesh.path", metadata: ["peer": "\(id)", "path": "\(path)"])
      Counter(label: "warren_mesh_path_changes_total").increment()
    }
    for path in MeshPeerStatus.Path.allCases {
      Gauge(label: "warren_mesh_peers", dimensions: [("path", "\(path)")]).record(new.paths.values.count { $0 == path })
    }
    report = new
    signal.continuation.yield()
  }
}

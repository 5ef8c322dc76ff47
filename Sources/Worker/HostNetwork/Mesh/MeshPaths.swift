import ClusterModel

/// The paths to all peers, and the results of their probes. It does no I/O: `Mesh` performs the actions it returns.
struct MeshPaths {
  enum Action: Equatable {
    case move(NodeID, HostPort)
    case restart(NodeID, HostPort)
    case send(NodeID, ProbePacket)
  }

  private struct Peer {
    var path = PeerPath()
    var wantedSince: Duration?
    /// The last probe from the peer, and when it arrived.
    var status: (probe: MeshProbe, at: Duration)?
    /// The port that the peer has left since the last tick.
    var formerPort: UInt16?
  }

  /// The bytes that WireGuard adds to a packet over IPv4.
  private static let overhead = 60
  /// Every IPv6 path carries 1,280 bytes, of which the tunnel takes 80.
  private static let safeMTU = 1200
  /// The largest MTU whose packets still fit `safeMTU` when wrapped in a second tunnel. WireGuard pads to multiples of
  /// 16.
  private static let safeRelayedMTU = (safeMTU - overhead) / 16 * 16
  private static let probesPerSecond = 50
  /// For this long after a peer's last probe, a silent peer daemon is assumed to be restarting, not gone.
  static let restartGrace = Duration.seconds(15)

  private(set) var plan: MeshPlan
  var surroundings = MeshSurroundings()
  var deviceMTU = 1420
  private var peers: [NodeID: Peer] = [:]
  private var serving: Set<IPv4Address> = []
  private var inUse: [NodeID: Set<IPv4Address>] = [:]
  private var tasks: PeerTasks?
  /// This node's endpoint as the relays see it.
  private var observed: HostPort?

  init(plan: MeshPlan) {
    self.plan = plan
    replan(plan)
  }

  var wakeUp: Duration? { peers.values.compactMap(\.path.wakeUp).min() }

  var health: [NodeID: PeerHealth] {
    peers.mapValues { peer in
      let probe = peer.wantedSince == nil ? nil : peer.status?.probe
      return PeerHealth(isSilent: peer.path.isSilent, serving: probe?.serving, tasks: probe?.tasks)
    }
  }

  /// The next tick updates the endpoints of peers whose port has changed, because WireGuard may have learned a better
  /// endpoint since the last one.
  mutating func replan(_ new: MeshPlan) {
    let old = exchange(&plan, with: new)
    peers = new.peers.mapValues { peer in
      old.peers[peer.id]?.publicKey == peer.publicKey ? peers[peer.id] ?? Peer() : Peer()
    }
    for (id, peer) in new.peers {
      guard let before = old.peers[id]?.port, before != peer.port else { continue }
      if surroundings.remembered[id]?.port == Int(before) { surroundings.remembered[id]?.port = Int(peer.port) }
      if peers[id]?.formerPort == nil { peers[id]?.formerPort = before }
    }
  }

  /// Probes all connected peers, so that their WireGuard devices learn this node's new port.
  mutating func greetPeers(now: Duration) -> [Action] {
    peers.filter(\.value.path.isConnected).keys.sorted().flatMap { probe($0, now: now) }
  }

  /// The peer's addresses that this node must be able to connect to directly. Empty if the peer is a worker that needs
  /// no open port: one that is behind NAT, reached through a relay, or not connected.
  func dialedHosts(of id: NodeID) -> [String] {
    guard let peer = plan.peers[id], let path = peers[id]?.path, !plan.isRelayed(path.endpoint) else { return [] }
    let isRelay = peer.relayLane != nil
    guard path.isConnected, let host = path.endpoint?.host else {
      return isRelay ? surroundings.endpoints(of: peer).map(\.host) : []
    }
    return isRelay || peer.hosts.contains(host) ? [host] : []
  }

  /// Forgets all paths, because the device is new.
  mutating func reset() { for id in peers.keys { peers[id]?.path = PeerPath() } }

  /// Records which local tasks serve and which remote tasks are in use, and probes the affected peers immediately.
  mutating func announce(
    serving: Set<IPv4Address>, inUse: [NodeID: Set<IPv4Address>], tasks: PeerTasks? = nil, now: Duration
  ) -> [Action] {
    let (old, oldUse) = (exchange(&self.serving, with: serving), exchange(&self.inUse, with: inUse))
    let isNews = exchange(&self.tasks, with: tasks) != tasks || old != serving
    return peers.keys.sorted().filter { isWanted($0, now: now) && (isNews || oldUse[$0] != inUse[$0]) }
      .flatMap { probe($0, now: now) }
  }

  mutating func tick(_ readings: [NodeID: PeerPath.Reading], now: Duration) -> [Action] {
    let wanted = peers.keys.filter { isWanted($0, now: now) }
    let spread = Duration.seconds(max(1, wanted.count / Self.probesPerSecond))
    var actions: [Action] = []
    for (id, reading) in readings.sorted(on: \.key) {
      guard var peer = peers[id], let description = plan.peers[id] else { continue }
      // Update an endpoint only if it still has the peer's old port. Any other port is either a NAT mapping or the new
      // port, which WireGuard has already learned.
      if let former = peer.formerPort.take(), let endpoint = reading.endpoint, endpoint.port == former {
        actions.append(.move(id, HostPort(host: endpoint.host, port: Int(description.port))))
      }
      let isWanted = isWanted(id, now: now)
      let isNew = isWanted && peer.wantedSince == nil
      // When this node starts to need a peer, discard the peer's old status, which has not been kept up to date.
      if isNew, peer.status?.probe.isInterested != true { peer.status = nil }
      peer.wantedSince = isWanted ? peer.wantedSince ?? now : nil
      let idle: Duration? =
        isWanted ? max(.seconds(4), spread) : plan.isAlwaysOpen(to: description) ? .seconds(20) : nil
      let candidates = idle == nil ? PeerPath.Candidates() : candidates(id, at: reading.endpoint)
      var steps = peer.path.tick(
        reading, candidates, interval: idle.map { ($0, spread) }, leads: plan.own.id < id, now: now)
      if steps.isEmpty, isNew { steps = [peer.path.probe(now: now)] }
      peers[id] = peer
      if peer.path.isConnected, peer.path.wakeUp == nil, !candidates.isRelayed, idle != nil {
        surroundings.remembered[id] = reading.endpoint
      }
      actions += perform(steps, id, now: now)
    }
    return actions
  }

  mutating func receive(_ packet: ProbePacket, from id: NodeID, now: Duration) -> [Action] {
    guard peers[id] != nil else { return [] }
    if !packet.isReply {
      peers[id]?.status = (packet.probe, now)
      if plan.peers[id]?.relayLane != nil, let seen = packet.probe.yourEndpoint { observed = seen }
    }
    let candidates = packet.probe.trial == nil ? PeerPath.Candidates() : candidates(id, at: peers[id]?.path.endpoint)
    let actions = perform(peers[id]?.path.received(packet, candidates, now: now) ?? [], id, now: now)
    return actions + (!packet.isReply && packet.probe.wantsStatus ? probe(id, now: now) : [])
  }

  /// The peers that may still route new connections to a local task.
  func users(of address: IPv4Address, now: Duration) -> [NodeID] {
    peers.filter { id, peer in
      if peer.path.isSilent { return false }
      if let status = peer.status { return now - status.at < Self.restartGrace && status.probe.inUse.contains(address) }
      return plan.wanted.contains(id) && now - (peer.wantedSince ?? now) < Self.restartGrace
    }.keys.sorted()
  }

  /// Whether every peer that this node needs has either reported its serving tasks or gone silent.
  var isSettled: Bool { plan.wanted.allSatisfy { peers[$0].map { $0.status != nil || $0.path.isSilent } ?? true } }

  /// - Parameter wantsStatus: asks the peer for a probe in return.
  mutating func probe(_ id: NodeID, wantsStatus: Bool = false, now: Duration) -> [Action] {
    guard let step = peers[id]?.path.probe(now: now) else { return [] }
    return perform([step], id, wantsStatus: wantsStatus, now: now)
  }

  func peersDroppingProbes(now: Duration) -> [NodeID] {
    peers.filter { $0.value.path.dropsProbes(now: now) }.keys.sorted()
  }

  func mtu(to id: NodeID) -> Int {
    guard let path = peers[id]?.path, path.dropsLargePackets else { return fullMTU(to: id) }
    return min(fullMTU(to: id), plan.isRelayed(path.endpoint) ? Self.safeRelayedMTU : Self.safeMTU)
  }

  func status(of id: NodeID, now: Duration) -> MeshPeerStatus {
    var status = MeshPeerStatus(peer: id, path: .idle)
    guard let path = peers[id]?.path, let peer = plan.peers[id] else { return status }
    (status.endpoint, status.mtu) = (path.endpoint?.description ?? "", mtu(to: id))
    guard isWanted(id, now: now) || plan.isAlwaysOpen(to: peer) else { return status }
    status.path = !path.isConnected ? .unreachable : plan.isRelayed(path.endpoint) ? .relayed : .direct
    guard path.isConnected else { return status }
    status.roundTrip = path.roundTrip
    status.relay = plan.relayedEndpoints(of: peer).first { $0.endpoint == path.endpoint }?.relay
    return status
  }

  private func fullMTU(to id: NodeID) -> Int {
    deviceMTU - (plan.isRelayed(peers[id]?.path.endpoint) ? Self.overhead : 0)
  }

  /// Whether a tunnel to the peer is needed: this node's plan requires it, or the peer asked for it in the last minute.
  private func isWanted(_ id: NodeID, now: Duration) -> Bool {
    plan.wanted.contains(id) || peers[id]?.status.map { $0.probe.isInterested && now - $0.at < .seconds(60) } ?? false
  }

  private func candidates(_ id: NodeID, at endpoint: HostPort?) -> PeerPath.Candidates {
    guard let peer = plan.peers[id] else { return PeerPath.Candidates() }
    let relayed = plan.relayedEndpoints(of: peer).filter { relay, _ in
      peers[relay].map { $0.path.isConnected && !plan.isRelayed($0.path.endpoint) } ?? false
    }
    return PeerPath.Candidates(
      direct: surroundings.endpoints(of: peer),
      observed: peers[id]?.status?.probe.myEndpoint.flatMap { plan.isRelayed($0) ? nil : $0 },
      relayed: relayed.map(\.endpoint), isRelayed: plan.isRelayed(endpoint))
  }

  private func perform(_ steps: [PeerPath.Action], _ id: NodeID, wantsStatus: Bool = false, now: Duration) -> [Action] {
    steps.map { step in
      switch step {
      case .move(let endpoint): return .move(id, endpoint)
      case .restart(let endpoint): return .restart(id, endpoint)
      case .probe(let sequence, let trial, let isFullSize):
        let (endpoint, isWanted) = (peers[id]?.path.endpoint, plan.wanted.contains(id))
        let isRelayed = plan.isRelayed(endpoint)
        let probe = MeshProbe(
          isInterested: isWanted, wantsStatus: wantsStatus || isWanted && peers[id]?.status == nil, trial: trial,
          yourEndpoint: plan.own.relayLane != nil && !isRelayed ? endpoint : nil,
          myEndpoint: isRelayed ? observed : nil, serving: serving,
          inUse: inUse[id] ?? [], tasks: tasks)
        return .send(id, ProbePacket(sequence: sequence, probe: probe, size: isFullSize ? fullMTU(to: id) : 0))
      }
    }
  }
}

import ClusterModel
import SimulationEngine
import Testing

@testable import HostNetwork

/// Runs `MeshPaths` on every node, in virtual time, over models of WireGuard (sessions, roaming, the 5 s between
/// handshakes) and of the networks between the nodes.
struct MeshSimulation {
  enum Place: Equatable {
    case open
    /// Behind a site's NAT, which admits only replies.
    case site(Int, keepsPorts: Bool)
  }

  struct Tunnel {
    var reading = PeerPath.Reading()
    var session: Int?
    var accepted: Set<Int> = []
    var initiation: (session: Int, at: VirtualTime)?
    var staged: [Payload] = []
    /// Data is answered with a keepalive after 10 s, unless anything else is sent.
    var keepaliveAt: VirtualTime?
  }

  indirect enum Payload {
    case echo(ProbePacket)
    case keepalive
    /// A WireGuard packet between two addresses of a lane.
    case wrapped(Message, from: Int, to: Int, lane: Int)

    var size: Int {
      switch self {
      case .echo(let packet): max(packet.size, 60)
      case .keepalive: 0
      case .wrapped(let message, _, _, _): message.size
      }
    }
  }

  enum Message {
    case initiation(Int), response(Int)
    case data(Int, Payload)

    /// The size that the device counts, which excludes the IP and UDP headers.
    var countedSize: Int {
      switch self {
      case .initiation: 148
      case .response: 92
      case .data(_, let payload): min((payload.size + 15) / 16 * 16, max(payload.size, 1420)) + 32
      }
    }

    var size: Int { countedSize + 28 }
  }

  struct Node {
    var place: Place
    var peer: MeshPeer
    var paths: MeshPaths?
    var tunnels: [Int: Tunnel] = [:]
    var isOn = true
    /// Whether the node's firewall drops echo requests.
    var dropsProbes = false
    /// The node is paused until this time, and packets to it wait.
    var pausedUntil: VirtualTime = 0
    /// The endpoints that the node's NAT has seen it send to.
    var contacted: Set<HostPort> = []
    var nextTick: VirtualTime = 0
  }

  private enum Event {
    case tick(Int)
    case arrive(Message, from: Int, to: Int, source: HostPort)
  }

  var nodes: [Node]
  /// Pairs between which the underlay drops everything.
  var blocked: Set<Set<Int>> = []
  /// Pairs for which the underlay drops only the packets from the first node to the second.
  var blockedOneWay: Set<[Int]> = []
  var uplinksDown: Set<Int> = []
  var largestPacket = 1500
  private(set) var now: VirtualTime = 0
  private(set) var restarts = 0
  private var queue = EventQueue<Event>()
  private var random: SimulationRandom
  private var lastSession = 0
  private let range = ClusterRange.defaults[0]

  /// The first `relays` nodes are the relays.
  init(_ places: [Place], relays: Int, seed: UInt64) throws {
    random = SimulationRandom(seed: seed)
    nodes = try places.enumerated().map { number, place in
      let host = if case .site(let site, _) = place { "192.168.\(site).\(10 + number)" } else { "198.51.\(number).1" }
      let block = ClusterRange.defaults[0].blocks[number]
      let peer = MeshPeer(
        id: Self.id(number), publicKey: [UInt8(number)], port: 51820, hosts: [host], blocks: [block],
        relayLane: number < relays ? number + 1 : nil)
      return Node(place: place, peer: try #require(peer))
    }
    for number in nodes.indices { try boot(number) }
  }

  static func id(_ number: Int) -> NodeID { NodeID("n\(number)") }
  private var clock: Duration { .microseconds(now) }

  func status(_ from: Int, _ to: Int) -> MeshPeerStatus? { nodes[from].paths?.status(of: Self.id(to), now: clock) }

  /// Starts a node with a new WireGuard device.
  mutating func boot(_ number: Int) throws {
    let peers = Dictionary(uniqueKeysWithValues: nodes.map { ($0.peer.id, $0.peer) })
    let plan = MeshPlan(
      node: Self.id(number), range: range, peers: peers, wanted: Set(peers.keys).subtracting([Self.id(number)]))
    var paths = MeshPaths(plan: try #require(plan))
    paths.surroundings.subnets = [
      IPv4Subnet(address: try #require(IPv4Address(nodes[number].peer.hosts[0])), prefixLength: 24)
    ]
    (nodes[number].paths, nodes[number].isOn, nodes[number].tunnels) = (paths, true, [:])
    for other in nodes.indices where other != number {
      nodes[number].tunnels[other] = Tunnel(
        reading: .init(endpoint: paths.surroundings.endpoints(of: nodes[other].peer).first))
    }
    schedule(number, at: now + random.int(in: 1...VirtualTime.milliseconds(500)))
  }

  /// - Returns: how long it took until the condition held; nil if it did not within the limit.
  @discardableResult
  mutating func run(seconds: Int, until condition: (Self) -> Bool = { _ in false }) -> Duration? {
    let start = now
    while now < start + .seconds(seconds), let (time, event) = queue.next() {
      now = time
      switch event {
      case .tick(let number) where now < nodes[number].pausedUntil: schedule(number, at: nodes[number].pausedUntil)
      case .arrive(_, _, let to, _) where now < nodes[to].pausedUntil:
        queue.schedule(event, at: nodes[to].pausedUntil + .milliseconds(1))
      case .tick(let number): if nodes[number].nextTick == time { tick(number) }
      case .arrive(let message, let from, let to, let source): receive(message, from: from, at: to, source: source)
      }
      if condition(self) { return .microseconds(now - start) }
    }
    return nil
  }

  private mutating func schedule(_ number: Int, at time: VirtualTime) {
    nodes[number].nextTick = time
    queue.schedule(.tick(number), at: time)
  }

  private mutating func scheduleTick(_ number: Int) {
    let wakeUp = nodes[number].paths?.wakeUp.map { VirtualTime($0.nanoseconds / 1000) + 1 } ?? .max
    schedule(number, at: max(now + 1, min(wakeUp, now + .milliseconds(500) + random.int(in: 0...2000))))
  }

  private mutating func tick(_ number: Int) {
    let readings = Dictionary(uniqueKeysWithValues: nodes[number].tunnels.map { (Self.id($0), $1.reading) })
    let clock = clock
    for (other, tunnel) in nodes[number].tunnels.sorted(by: { $0.key < $1.key })
    where nodes[number].isOn && now >= tunnel.keepaliveAt ?? .max {
      send(.keepalive, from: number, to: other)
    }
    if nodes[number].isOn { perform(nodes[number].paths?.tick(readings, now: clock) ?? [], on: number) }
    scheduleTick(number)
  }

  private mutating func perform(_ actions: [MeshPaths.Action], on number: Int) {
    let index = { (id: NodeID) in Int(id.rawValue.dropFirst()) ?? -1 }
    for action in actions {
      switch action {
      case .move(let id, let endpoint): nodes[number].tunnels[index(id)]?.reading.endpoint = endpoint
      case .restart(let id, let endpoint):
        restarts += 1
        nodes[number].tunnels[index(id)] = Tunnel(reading: .init(endpoint: endpoint))
      case .send(let id, let packet): send(.echo(packet), from: number, to: index(id))
      }
    }
  }

  private mutating func send(_ payload: Payload, from: Int, to: Int) {
    #expect(payload.size < 3000, "a packet is circling between relays")
    guard payload.size < 3000, let tunnel = nodes[from].tunnels[to] else { return }
    if case .wrapped = payload, let plan = nodes[from].paths?.plan {
      guard plan.carriesLanes(to: nodes[to].peer, at: tunnel.reading.endpoint) else { return }
    }
    if let session = tunnel.session { return transmit(.data(session, payload), from: from, to: to) }
    nodes[from].tunnels[to]?.staged = tunnel.staged.suffix(16) + [payload]
    guard now - (tunnel.initiation?.at ?? .min / 2) >= .seconds(5) else { return }
    lastSession += 1
    nodes[from].tunnels[to]?.initiation = (lastSession, now)
    transmit(.initiation(lastSession), from: from, to: to)
  }

  private mutating func transmit(_ message: Message, from: Int, to: Int) {
    guard let endpoint = nodes[from].tunnels[to]?.reading.endpoint else { return }
    nodes[from].tunnels[to]?.reading.sentBytes += UInt64(message.countedSize)
    nodes[from].tunnels[to]?.keepaliveAt = nil
    if let host = IPv4Address(endpoint.host),
      let lane = ClusterRange.laneNumbers.first(where: { range.lane($0).contains(host) })
    {
      return send(.wrapped(message, from: from, to: to, lane: lane), from: from, to: lane - 1)
    }
    guard let source = route(from: from, to: to, at: endpoint), message.size <= largestPacket, !random.chance(1) else {
      return
    }
    queue.schedule(.arrive(message, from: from, to: to, source: source), at: now + .milliseconds(random.int(in: 5...8)))
  }

  /// - Returns: the source that the receiver sees; nil when the packet does not arrive.
  private mutating func route(from: Int, to: Int, at endpoint: HostPort) -> HostPort? {
    func own(_ number: Int) -> HostPort { HostPort(host: nodes[number].peer.hosts[0], port: 51820) }
    func outside(_ number: Int, towards other: Int) -> HostPort {
      guard case .site(let site, let keepsPorts) = nodes[number].place else { return own(number) }
      return HostPort(host: "203.0.113.\(site)", port: 51820 + number + (keepsPorts ? 0 : 100 * (other + 1)))
    }
    if blocked.contains([from, to]) || blockedOneWay.contains([from, to]) { return nil }
    if nodes[from].place != .open, nodes[from].place == nodes[to].place { return endpoint == own(to) ? own(from) : nil }
    for case .site(let site, _) in [nodes[from].place, nodes[to].place] where uplinksDown.contains(site) { return nil }
    let (source, target) = (outside(from, towards: to), outside(to, towards: from))
    nodes[from].contacted.insert(endpoint)
    return endpoint == target && (nodes[to].place == .open || nodes[to].contacted.contains(source)) ? source : nil
  }

  private mutating func receive(_ message: Message, from: Int, at number: Int, source: HostPort) {
    guard nodes[number].isOn, var tunnel = nodes[number].tunnels[from] else { return }
    switch message {
    case .initiation(let session): tunnel.accepted.insert(session)
    case .response(let session) where tunnel.initiation?.session == session:
      tunnel.accepted.insert(session)
      tunnel.session = session
    case .data(let session, _) where tunnel.accepted.contains(session):
      tunnel.session = max(session, tunnel.session ?? 0)
    default: return
    }
    tunnel.reading.endpoint = source
    tunnel.reading.receivedBytes += UInt64(message.countedSize)
    if case .data(_, let payload) = message, payload.size > 0 {
      tunnel.keepaliveAt = tunnel.keepaliveAt ?? now + .seconds(10)
    }
    let staged = tunnel.session == nil ? [] : exchange(&tunnel.staged, with: [])
    nodes[number].tunnels[from] = tunnel
    if case .initiation(let session) = message { transmit(.response(session), from: number, to: from) }
    for payload in staged { send(payload, from: number, to: from) }
    if case .data(_, let payload) = message { open(payload, from: from, at: number) }
  }

  private mutating func open(_ payload: Payload, from: Int, at number: Int) {
    switch payload {
    case .keepalive: break
    case .wrapped(let message, let origin, let target, let lane):
      guard target == number else { return send(payload, from: number, to: target) }
      let address = range.address(of: nodes[origin].peer.firstBlock, inLane: lane)
      receive(message, from: origin, at: number, source: HostPort(host: address.description, port: 51820))
    case .echo(let packet):
      if nodes[number].dropsProbes, !packet.isReply { return }
      var reply = packet
      reply.isReply = true
      if !packet.isReply { send(.echo(reply), from: number, to: from) }
      let (clock, wakeUp) = (clock, nodes[number].paths?.wakeUp)
      perform(nodes[number].paths?.receive(packet, from: Self.id(from), now: clock) ?? [], on: number)
      if nodes[number].paths?.wakeUp != wakeUp { scheduleTick(number) }
    }
  }
}

import ClusterModel
import Glibc
import Sockets

/// A node's WireGuard device with its addresses and routes. All calls block.
struct MeshLink {
  /// The bytes that WireGuard adds to a packet over IPv6. The overhead over IPv4 is smaller.
  private static let overhead = 80
  /// Keeps a NAT's mapping open while the daemon is stopped and sends no probes.
  private static let keepaliveSeconds: UInt16 = 25

  let device: any WireGuardDevice
  let mtu: Int
  /// Whether the device already existed, with its sessions.
  let wasAdopted: Bool
  private let settings: Mesh.Settings
  private let index: Int32
  /// The MTU of the route to each peer's blocks, as last written to the kernel.
  private var routeMTUs: [IPv4Subnet: Int] = [:]

  /// Adopts the device, or makes it.
  /// - Parameter reserved: UDP ports that tasks publish.
  static func open(_ settings: Mesh.Settings, reserved: Set<UInt16>, isolation: isolated (any Actor)? = #isolation)
    async throws -> MeshLink
  {
    let (routing, userspace) = (try RoutingSocket(), UserspaceWireGuard(name: settings.device))
    let present: [(any WireGuardDevice)?] =
      routing.index(of: settings.device) == nil ? [] : [userspace, try? KernelWireGuard(name: settings.device)]
    for case let device? in present {
      guard let port = try? device.read().port else { continue }
      // Do not keep a second (fallback) port: the earlier daemon may have stopped before it could move the device back.
      let isStale = port == 0 || (OwnPort.mesh.secondPort..<OwnPort.mesh.secondPort + 100).contains(port)
      let wanted = settings.port ?? (isStale ? freePort(avoiding: reserved) : port)
      return try MeshLink(device, settings, port: wanted == port ? nil : wanted, wasAdopted: true)
    }
    try routing.deleteLink(settings.device)
    var device: any WireGuardDevice = userspace
    do {
      try routing.addLink(settings.device, kind: "wireguard")
      device = try KernelWireGuard(name: settings.device)
    } catch let error as SystemError where error.code == EOPNOTSUPP {
      try await userspace.start()
    }
    do {
      return try MeshLink(device, settings, port: settings.port ?? freePort(avoiding: reserved), wasAdopted: false)
    } catch {
      try? routing.deleteLink(settings.device)
      throw error
    }
  }

  private init(_ device: any WireGuardDevice, _ settings: Mesh.Settings, port: UInt16?, wasAdopted: Bool) throws {
    (self.device, self.settings, self.wasAdopted) = (device, settings, wasAdopted)
    mtu = min(HostRoutes.defaultMTU() ?? 1500, 1500) - Self.overhead
    try? KernelFile.set("net/ipv6/conf/\(settings.device)/disable_ipv6", to: "1")
    index = try RoutingSocket().bringUp(settings.device, mtu: mtu)
    // Set the port after the link is up, because the kernel reports a port in use only for a link that is up.
    try device.setIdentity(privateKey: settings.privateKey, port: port)
    // A worker needs `route_localnet` for mesh ports on 127.0.0.1. A relay enables forwarding for this device only, so
    // that the machine does not become a router.
    try KernelFile.set(
      "net/ipv4/conf/\(settings.device)/\(settings.isRelayOnly ? "forwarding" : "route_localnet")", to: "1")
  }

  /// Changes what differs from the plan.
  func configure(_ plan: MeshPlan, _ surroundings: MeshSurroundings) throws {
    let present = try device.read().peers
    let keys = Set(plan.peers.values.map(\.publicKey))
    var changes = present.keys.filter { !keys.contains($0) }.map { WireGuardChange(publicKey: $0, removes: true) }
    for peer in plan.peers.values {
      let old = present[peer.publicKey]
      var change = Self.addition(of: peer, at: old?.reading.endpoint, plan)
      if old?.reading.endpoint == nil { change.endpoint = surroundings.endpoints(of: peer).first }
      if old?.allowedIPs == change.allowedIPs { change.allowedIPs = nil }
      if old?.keepaliveSeconds == change.keepaliveSeconds { change.keepaliveSeconds = nil }
      if change.endpoint != nil || change.allowedIPs != nil || change.keepaliveSeconds != nil { changes.append(change) }
    }
    let routing = try RoutingSocket()
    _ = try routing.bringUp(settings.device, mtu: mtu)
    // A relay uses /32 addresses, because a subnet route would conflict with a worker on the same machine.
    let bare = Set((plan.laneAddresses.map(\.address) + [plan.own.address]).map { LinkAddress(address: $0) })
    try routing.setAddresses(settings.isRelayOnly ? bare : plan.laneAddresses, of: settings.device, index: index)
    try setRoutes(plan)
    try device.apply(changes)
  }

  func move(_ peer: MeshPeer, to endpoint: HostPort, _ plan: MeshPlan) throws {
    // If the new path cannot carry relayed traffic, remove the lanes from the allowed IPs in the same change.
    // `configure` adds them back once the path allows it.
    let allowed = plan.carriesLanes(to: peer, at: endpoint) ? nil : plan.allowedIPs(of: peer, at: endpoint)
    try device.apply([WireGuardChange(publicKey: peer.publicKey, endpoint: endpoint, allowedIPs: allowed)])
  }

  func restart(_ peer: MeshPeer, at endpoint: HostPort, _ plan: MeshPlan) throws {
    var addition = Self.addition(of: peer, at: endpoint, plan)
    addition.endpoint = endpoint
    try device.apply([WireGuardChange(publicKey: peer.publicKey, removes: true), addition])
  }

  /// Lowers the MTU of the routes to these blocks. TCP's segment size is clamped to the route.
  mutating func setMTUs(_ mtus: [IPv4Subnet: Int], _ plan: MeshPlan) throws {
    guard !settings.isRelayOnly, mtus != routeMTUs else { return }
    routeMTUs = mtus
    try setRoutes(plan)
  }

  /// Routes only the subnets that the cluster has handed out: the rest of its range may be in use behind the gateway.
  private func setRoutes(_ plan: MeshPlan) throws {
    let subnets = plan.range.subnets(of: [plan.own] + plan.peers.values).subtracting(plan.own.blocks)
    // These metrics make the kernel's own lane route win, then a worker's routes, then a relay's routes on this
    // machine.
    let metric: UInt32 = settings.isRelayOnly ? 5000 : 1
    let laneAddresses = plan.laneAddresses.map(\.address)
    let routes = subnets.map { subnet in
      let size = routeMTUs[subnet].flatMap { $0 < mtu ? $0 : nil }
      let source = laneAddresses.first { subnet.contains($0) } ?? plan.own.address
      return RoutingSocket.Route(destination: subnet, link: index, source: source, metric: metric, mtu: size)
    }
    try RoutingSocket().setRoutes(Set(routes), of: index)
  }

  private static func addition(of peer: MeshPeer, at endpoint: HostPort?, _ plan: MeshPlan) -> WireGuardChange {
    let staysOpen = plan.wanted.contains(peer.id) || peer.relayLane != nil
    return WireGuardChange(
      publicKey: peer.publicKey, allowedIPs: plan.allowedIPs(of: peer, at: endpoint),
      keepaliveSeconds: staysOpen ? keepaliveSeconds : 0)
  }

  static func freePort(avoiding reserved: Set<UInt16>) -> UInt16 {
    (Underlay.defaultPort..<Underlay.defaultPort + 100).first { port in
      !reserved.contains(port)
        && (try? Socket(AF_INET, .datagram).bind(to: RawAddress(IPv4Address(rawValue: 0), port: port))) != nil
    } ?? Underlay.defaultPort
  }
}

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

  /// Opens the existing WireGuard device, or creates one.
  /// - Parameter reserved: UDP ports that tasks publish.
  static func open(_ settings: Mesh.Settings, reserved: Set<UInt16>, isolation: isolated (any Actor)? = #isolation)
    async throws -> MeshLink
  {
    let (routing, userspace) = (try RoutingSocket(), UserspaceWireGuard(name: settings.device))
    let present: [(any WireGuardDevice)?] =
      routing.index(of: settings.device) == nil ? [] : [userspace, try? KernelWireGuard(name: settings.device)]
    for case let device? in present {
      guard let port = try? device.read().port else { continue }
      // If the device is on a fallback port, leave that port: the previous daemon may have stopped before moving back.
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
    // A worker needs `route_localnet` so that ports published through the mesh work on 127.0.0.1. A relay enables
    // forwarding for this device only, so that the machine does not become a router.
    try KernelFile.set(
      "net/ipv4/conf/\(settings.device)/\(settings.isRelayOnly ? "forwarding" : "route_localnet")", to: "1")
  }

  /// Updates the device's peers, addresses and routes where they differ from the plan.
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
    // If the new path must not carry relayed traffic, remove the relay subnets from the peer's allowed IPs in the same
    // update. `configure` adds them back once the path allows it.
    let allowed = plan.carriesLanes(to: peer, at: endpoint) ? nil : plan.allowedIPs(of: peer, at: endpoint)
    try device.apply([WireGuardChange(publicKey: peer.publicKey, endpoint: endpoint, allowedIPs: allowed)])
  }

  func restart(_ peer: MeshPeer, at endpoint: HostPort, _ plan: MeshPlan) throws {
    var addition = Self.addition(of: peer, at: endpoint, plan)
    addition.endpoint = endpoint
    try device.apply([WireGuardChange(publicKey: peer.publicKey, removes: true), addition])
  }

  /// Lowers the MTU of the routes to the given subnets, which also limits TCP's segment size on those routes.
  mutating func setMTUs(_ mtus: [IPv4Subnet: Int], _ plan: MeshPlan) throws {
    guard !settings.isRelayOnly, mtus != routeMTUs else { return }
    routeMTUs = mtus
    try setRoutes(plan)
  }

  /// Adds routes only for allocated subnets. Other hosts behind the gateway may use the rest of the cluster's range.
  private func setRoutes(_ plan: MeshPlan) throws {
    let subnets = plan.range.subnets(of: [plan.own] + plan.peers.values).subtracting(plan.own.blocks)
    // Lower metrics win. The kernel's automatic route for a relay subnet comes first, then a worker's routes, and then
    // those of a relay-only daemon on the same machine.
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

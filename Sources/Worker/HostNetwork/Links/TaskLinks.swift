import ClusterModel
import Foundation
import Sockets

/// Makes and removes the veth pairs of containers.
///
/// In the cluster network a link is routed: the container has a /32 address and a default route, and the node has a
/// route to that address. Local and remote traffic then pass the same firewall hook. Outside the cluster network a link
/// is a port of the node's bridge. All methods make blocking system calls.
struct TaskLinks: Sendable {
  /// The MAC address of the node's end of every routed link. It is locally administered.
  private static let gatewayHardwareAddress: [UInt8] = [0x02, 0x77, 0, 0, 0, 1]
  /// The metric of the fallback routes, which is higher than that of the routes over the mesh.
  private static let fallbackMetric: UInt32 = 4000
  /// The MTU of routes to virtual IPs. It is low because the node chooses the packet size before it knows whether the
  /// backend is on another node.
  private static let virtualIPMTU = 1280

  let configuration: NetworkConfiguration
  private var names: LinkNames { configuration.links }

  func addRouted(_ address: IPv4Address, fixed: [IPv4Address], to namespace: String) throws {
    let (node, name) = (try RoutingSocket(), names.task(address))
    let gateway = IPv4Subnet(address: address, prefixLength: 24).gateway
    try addVeth(name, to: namespace, hardwareAddress: Self.gatewayHardwareAddress, bridge: nil, node)
    // Disable IPv6, so that the container can neither bypass the IPv4 rules nor advertise routes to the node.
    try? KernelFile.set("net/ipv6/conf/\(name)/disable_ipv6", to: "1")
    // Ports published on 127.0.0.1 need this. The nftables `guard` chain still blocks access to the node's loopback.
    try KernelFile.set("net/ipv4/conf/\(name)/route_localnet", to: "1")
    try addRoute(to: address, node)
    let container = try RoutingSocket(in: namespace)
    let link = try container.bringUp("eth0")
    // Add the fixed addresses first: programs and the kernel treat the first address as the container's primary one.
    for address in fixed + [address] { try container.add(LinkAddress(address: address), to: link) }
    try container.addPermanentNeighbour(gateway, hardwareAddress: Self.gatewayHardwareAddress, link: link)
    try container.add(Self.defaultRoute(link, via: gateway))
  }

  /// Adds a route that lets the node fragment a container's datagrams. By default Linux sets "don't fragment", so a
  /// datagram that is too large for a tunnel is lost, and only then does the sender learn the tunnel's MTU. TCP is not
  /// affected, because its segment size is clamped.
  func allowFragments(from address: IPv4Address, to range: IPv4Subnet, in namespace: String) throws {
    let container = try RoutingSocket(in: namespace)
    let gateway = IPv4Subnet(address: address, prefixLength: 24).gateway
    let link = try container.bringUp("eth0")
    // Set the MTU: Linux uses 576 for a gateway route whose MTU is locked but unset (ip_dst_mtu_maybe_forward).
    let mtu = HostRoutes.defaultMTU() ?? 1500
    try container.add(.init(destination: range, link: link, gateway: gateway, mtu: mtu, locksMTU: true))
  }

  /// Restores a routed link. If the link still exists, only the node's side is repaired, because a VPN container
  /// manages its own routes.
  /// - Returns: whether the link is new.
  func repairRouted(_ address: IPv4Address, fixed: [IPv4Address], in namespace: String) throws -> Bool {
    let node = try RoutingSocket()
    let isNew = node.index(of: names.task(address)) == nil
    if isNew { try addRouted(address, fixed: fixed, to: namespace) } else { try addRoute(to: address, node) }
    return isNew
  }

  private func addRoute(to address: IPv4Address, _ node: RoutingSocket) throws {
    let gateway = IPv4Subnet(address: address, prefixLength: 24).gateway
    try node.add(LinkAddress(address: gateway), to: try bridge(node))
    let link = try node.bringUp(names.task(address))
    try node.add(.init(destination: IPv4Subnet(address: address, prefixLength: 32), link: link, source: gateway))
  }

  /// - Returns: whether the container's link was missing, down, or off the bridge.
  func repairBridged(_ address: IPv4Address, in namespace: String) throws -> Bool {
    let node = try RoutingSocket()
    let bridge = try bridge(node)
    // Find the host end of the veth pair via `eth0`, because Warren 0.1.0's CNI plugin gave that end a random name.
    guard let port = try RoutingSocket(in: namespace).link(named: "eth0").flatMap({ node.link(at: $0.peer) }) else {
      try addBridged(address, to: namespace)
      return true
    }
    if port.isUp, port.master == bridge { return false }
    try node.attach(port.name, toBridge: bridge)
    try enable(port: port.name, node)
    // If the bridge was recreated, it has lost this setting, which ports published on 127.0.0.1 need.
    try KernelFile.set("net/ipv4/conf/\(names.bridge)/route_localnet", to: "1")
    return true
  }

  func addBridged(_ address: IPv4Address, to namespace: String) throws {
    let (node, name) = (try RoutingSocket(), names.bridgePort(address))
    try addVeth(name, to: namespace, hardwareAddress: [0x06, 0x77] + address.bytes, bridge: try bridge(node), node)
    try enable(port: name, node)
    let container = try RoutingSocket(in: namespace)
    let link = try container.bringUp("eth0")
    try container.add(LinkAddress(address: address, prefixLength: configuration.subnet.prefixLength), to: link)
    try container.add(Self.defaultRoute(link, via: configuration.subnet.gateway))
  }

  private func enable(port name: String, _ node: RoutingSocket) throws {
    // Hairpin mode lets a container reach its own published port.
    try? "1".write(toFile: "/sys/class/net/\(name)/brport/hairpin_mode", atomically: false, encoding: .utf8)
    _ = try node.bringUp(name)
  }

  /// Deletes a container's link. `namespace` is nil when the namespace is gone.
  func remove(_ address: IPv4Address?, from namespace: String?) throws {
    // Also delete the link from inside, because the CNI plugin of Warren 0.1.0 gave the node's end a random name.
    if let namespace { try RoutingSocket(in: namespace).deleteLink("eth0") }
    guard let address else { return }
    for name in [names.task(address), names.bridgePort(address)] { try RoutingSocket().deleteLink(name) }
  }

  /// Assigns the node's cluster addresses and adds fallback routes, which exist even without a mesh. The routes let the
  /// node reach virtual IPs, and keep packets for tasks off the default route.
  /// - Returns: whether a route was missing.
  @discardableResult
  func join(_ routes: NodeRoutes) throws -> Bool {
    let node = try RoutingSocket()
    let link = try bridge(node)
    let addresses = routes.blocks.map { LinkAddress(address: $0.gateway) } + [bridgeAddress]
    try node.setAddresses(Set(addresses), of: names.bridge, index: link)
    let wanted = routes.subnets.union(routes.virtualIPs).map { subnet in
      RoutingSocket.Route(
        destination: subnet, link: link, source: routes.blocks.first?.gateway, metric: Self.fallbackMetric,
        mtu: routes.virtualIPs.contains(subnet) ? Self.virtualIPMTU : nil)
    }
    return try node.setRoutes(Set(wanted), of: link)
  }

  private var bridgeAddress: LinkAddress {
    LinkAddress(address: configuration.subnet.gateway, prefixLength: configuration.subnet.prefixLength)
  }

  /// Creates the bridge if it is missing. The bridge holds the node's addresses, even when no container is attached.
  private func bridge(_ node: RoutingSocket) throws -> Int32 {
    // Without a fixed MAC address, a bridge changes its address whenever its ports change.
    let hardwareAddress = [0x06, 0x77] + configuration.subnet.gateway.bytes
    do { try node.addLink(names.bridge, kind: "bridge", hardwareAddress: hardwareAddress) } catch {
      guard error.code == EEXIST else { throw error }
    }
    let link = try node.bringUp(names.bridge)
    try node.addIfMissing(bridgeAddress, to: link)
    return link
  }

  private func addVeth(
    _ name: String, to namespace: String, hardwareAddress: [UInt8], bridge: Int32?, _ node: RoutingSocket
  ) throws {
    let descriptor = open(namespace, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw SystemError() }
    defer { close(descriptor) }
    // An old link of this name may linger, because the kernel cleans up a deleted namespace with a delay.
    try node.deleteLink(name)
    // Use the uplink's MTU: larger packets are lost where ICMP is filtered.
    try node.addVeth(
      name, hardwareAddress: hardwareAddress, mtu: HostRoutes.defaultMTU() ?? 1500, namespace: descriptor,
      bridge: bridge)
  }

  private static func defaultRoute(_ link: Int32, via gateway: IPv4Address) -> RoutingSocket.Route {
    .init(destination: IPv4Subnet(address: gateway, prefixLength: 0), link: link, gateway: gateway)
  }
}

import ClusterModel
import Foundation
import Sockets

/// Creates and removes the IPv6 relay's network namespace, and the veth pair that connects it to the node.
struct RelayLink: Sendable {
  /// The MAC address of both ends of the veth pair. It is locally administered.
  private static let hardwareAddress: [UInt8] = [0x02, 0x77, 0, 0, 0, 6]

  let network: RelayNetwork
  private var name: String { LinkNames(bridge: network.bridge).ipv6 }

  var hasNamespace: Bool { NetworkNamespace.isMounted(at: network.namespacePath) }

  /// Creates the namespace, link and routes, or repairs those that another program has removed.
  /// - Parameter servesProxy: whether to add the route for the ingress proxy's replies. Only one daemon on a machine
  ///   can have that route.
  func ensure(servesProxy: Bool) async throws {
    let routed = [network.clients] + (servesProxy ? [IPv4Subnet(address: ownAddress, prefixLength: 32)] : [])
    let present = HostRoutes.subnets(on: name)
    if routed.allSatisfy(present.contains) { return }
    if !hasNamespace { try await NetworkNamespace.make(network.namespace) }
    // Delete the local route that release 0.4.0 added for this address. The kernel drops incoming packets whose source
    // address is local.
    _ = try await Tool.run("ip", ["route", "delete", "local", IngressProxy.relaySource, "table", "local"])
    try await offloaded {
      if present.isEmpty { try addLink() }
      let node = try RoutingSocket()
      let link = try node.bringUp(name)
      for subnet in routed { try node.add(.init(destination: subnet, link: link, gateway: ownAddress)) }
    }
  }

  func remove() async throws {
    try await offloaded { try RoutingSocket().deleteLink(name) }
    if FileManager.default.fileExists(atPath: network.namespacePath) { try NetworkNamespace.remove(network.namespace) }
  }

  private var ownAddress: IPv4Address { IPv4Address(IngressProxy.relaySource) ?? RelayNetwork.gateway }

  private func addLink() throws {
    let descriptor = open(network.namespacePath, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw SystemError() }
    defer { close(descriptor) }
    let node = try RoutingSocket()
    try node.deleteLink(name)
    try node.addVeth(
      name, hardwareAddress: Self.hardwareAddress, peerHardwareAddress: Self.hardwareAddress, mtu: 1500,
      namespace: descriptor, bridge: nil)
    try? KernelFile.set("net/ipv6/conf/\(name)/disable_ipv6", to: "1")
    let outer = try node.bringUp(name)

    let relay = try RoutingSocket(in: network.namespacePath)
    let inner = try relay.bringUp("eth0")
    try relay.add(LinkAddress(address: ownAddress), to: inner)
    // An address on the loopback interface makes its whole subnet local, so the relay can bind any address in the /8.
    try relay.add(LinkAddress(address: network.clients.gateway, prefixLength: 8), to: try relay.bringUp("lo"))
    try relay.addPermanentNeighbour(RelayNetwork.gateway, hardwareAddress: Self.hardwareAddress, link: inner)
    let everywhere = IPv4Subnet(address: ownAddress, prefixLength: 0)
    try relay.add(.init(destination: everywhere, link: inner, gateway: RelayNetwork.gateway))

    try node.addPermanentNeighbour(ownAddress, hardwareAddress: Self.hardwareAddress, link: outer)
  }
}

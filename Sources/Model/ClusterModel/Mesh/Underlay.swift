/// A node's report on the physical networks that the mesh runs over.
package struct Underlay: Hashable, Sendable {
  package static let defaultPort: UInt16 = 51820
  package static let maximumAddresses = 16
  package static let maximumRoutes = 64
  package static let maximumRemoteHosts = 32

  /// The node's WireGuard public key, 32 bytes.
  package var publicKey: [UInt8]
  package var port: UInt16
  /// The IPv4 and IPv6 addresses of the node's interfaces.
  package var addresses: [String] = []
  /// The subnets that the node has routes to. The cluster's range is chosen to avoid them.
  package var routes: [IPv4Subnet] = []
  /// The addresses of DNS servers and other hosts that the node talks to through its default gateway. The cluster
  /// avoids giving these addresses to its own nodes and tasks.
  package var remoteHosts: [IPv4Address] = []
  /// A message for the user if the node's firewall allows traffic on the local bridge but would drop packets of the
  /// cluster network. Otherwise empty.
  package var firewallProblem = ""
  package var unknown = UnknownFields()

  package init(publicKey: [UInt8], port: UInt16 = defaultPort) {
    self.publicKey = publicKey
    self.port = port
  }
}

extension ClusterNode {
  /// The node label that sets whether a node relays WireGuard traffic for other nodes. By default only managers do.
  package static let relayLabel = "mesh.relay"

  /// Returns the reason why the node cannot join a cluster network with this address range, or nil if it can.
  package func obstacle(to range: ClusterRange) -> String? {
    guard let underlay = description.underlay else { return "its version of Warren has no cluster network; upgrade it" }
    if let route = underlay.routes.first(where: range.subnet.overlaps) {
      return "its route to \(route) overlaps the cluster range \(range); remove that route"
    }
    return underlay.firewallProblem.isEmpty ? nil : underlay.firewallProblem
  }
}

import ClusterModel

/// The parts of the cluster's range that a node routes itself, instead of leaving them to its default gateway.
package struct NodeRoutes: Equatable, Sendable {
  /// Up to this many services, each virtual IP gets its own route. Above that, one route covers them all.
  static let maximumVirtualIPs = 512

  var range: IPv4Subnet
  /// The address blocks for this node's tasks.
  var blocks: [IPv4Subnet]
  /// The task address blocks of all nodes, and the subnets that relays use for forwarded traffic (lanes).
  var subnets: Set<IPv4Subnet>
  var virtualIPs: Set<IPv4Subnet>
}

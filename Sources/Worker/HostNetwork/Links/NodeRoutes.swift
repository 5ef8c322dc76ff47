import ClusterModel

/// The parts of the cluster's range that a node routes itself, instead of leaving them to its default gateway.
package struct NodeRoutes: Equatable, Sendable {
  /// With more services than this, one route covers all virtual IPs.
  static let maximumVirtualIPs = 512

  var range: IPv4Subnet
  /// This node's own blocks.
  var blocks: [IPv4Subnet]
  /// The subnets of all nodes: their task address blocks, and the lanes that carry relayed traffic.
  var subnets: Set<IPv4Subnet>
  var virtualIPs: Set<IPv4Subnet>
}

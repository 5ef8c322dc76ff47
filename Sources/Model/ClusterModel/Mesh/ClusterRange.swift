/// The address range of the cluster network. 7/8 of it is divided into /24 blocks for nodes and their tasks, 1/16 holds
/// virtual IPs, and 1/16 holds lanes. A lane is the subnet for the WireGuard traffic that one relay node forwards.
package struct ClusterRange: Hashable, Sendable, CustomStringConvertible {
  /// The default ranges, in the order in which they are tried. The last is reserved for benchmarks (RFC 2544), so few
  /// sites use it.
  package static let defaults = ["10.72.0.0/13", "10.200.0.0/13", "10.168.0.0/13", "198.18.0.0/15"].compactMap {
    try? ClusterRange($0)
  }
  package static let laneNumbers = 1...16

  package let subnet: IPv4Subnet

  /// - Throws: `invalidArgument` if the text is not a subnet, or is one that tasks cannot use.
  package init(_ text: String) throws(WarrenError) {
    let what = "cluster range \(text.quoted) is not valid"
    guard let subnet = try? IPv4Subnet(text), (8...20).contains(subnet.prefixLength) else {
      throw .invalid(what, "it is not an IPv4 subnet of /8 to /20", "use for example 10.72.0.0/13")
    }
    guard subnet.description == text else {
      throw .invalid(what, "it does not begin at its first address", "use \(subnet)")
    }
    if let other = IPv4Subnet.reserved.first(where: subnet.overlaps) {
      throw .invalid(what, "it overlaps the reserved addresses \(other)", "use for example 10.72.0.0/13")
    }
    self.subnet = subnet
  }

  package var description: String { subnet.description }

  /// The /24 blocks that can be given to nodes. Block 0 is left out, because `address(of:inLane:)` would map it to the
  /// lane's network address.
  package var blocks: [IPv4Subnet] {
    (1..<subnet.count / 256 / 8 * 7).map { IPv4Subnet(address: subnet[$0 * 256], prefixLength: 24) }
  }

  package var virtualIPs: IPv4Subnet { sixteenth(14) }
  package var lanes: IPv4Subnet { sixteenth(15) }

  package func lane(_ number: Int) -> IPv4Subnet {
    IPv4Subnet(address: lanes[(number - 1) * lanes.count / 16], prefixLength: lanes.prefixLength + 4)
  }

  /// A node's address in the subnet of relay `number`. `block` is the node's first /24, whose index is the host part.
  package func address(of block: IPv4Subnet, inLane number: Int) -> IPv4Address {
    lane(number)[Int(block.network.rawValue &- subnet.network.rawValue) / 256]
  }

  /// The subnets allocated to these nodes: each node's /24 blocks and, if the node is a relay, its relay subnet.
  package func subnets(of peers: some Sequence<MeshPeer>) -> Set<IPv4Subnet> {
    Set(peers.flatMap { peer in peer.blocks + (peer.relayLane.map { [lane($0)] } ?? []) })
  }

  private func sixteenth(_ index: Int) -> IPv4Subnet {
    IPv4Subnet(address: subnet[index * subnet.count / 16], prefixLength: subnet.prefixLength + 4)
  }
}

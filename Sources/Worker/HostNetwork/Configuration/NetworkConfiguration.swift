package import ClusterModel

/// How a node's container network is laid out. Two daemons on one machine need different bridges and subnets.
package struct NetworkConfiguration: Sendable, Equatable {
  /// The name of the bridge, at most 15 characters. It also prefixes the network namespaces and names the nftables
  /// table.
  package var bridge: String
  /// The subnet for tasks outside the cluster network. The subnet's first address belongs to the bridge.
  package var subnet: IPv4Subnet
  /// The directory that stores the addresses of containers and the endpoints of peers.
  package var stateDirectory: String
  /// The IPv4 addresses of the tasks' name servers; if empty, the node's name servers are used.
  package var nameServers: [String]

  package init(
    bridge: String = "warren0", subnet: IPv4Subnet, stateDirectory: String,
    nameServers: [String] = []
  ) {
    self.bridge = bridge
    self.subnet = subnet
    self.stateDirectory = stateDirectory
    self.nameServers = nameServers
  }

  package var links: LinkNames { LinkNames(bridge: bridge) }

  /// The path of one of this network's runtime files. It is under /run, so the file lasts until the machine shuts down.
  package func runPath(_ ending: String) -> String { "/run/warren/\(table).\(ending)" }

  /// The name of the nftables table that holds `ClusterRules`.
  var clusterTable: String { "\(table).cluster" }

  /// The name of the nftables table that holds `PortRules`.
  var table: String { Self.table(of: bridge) }

  /// The name of a bridge's nftables table. Hyphens become underscores, so bridges `a-b` and `a_b` would share one.
  package static func table(of bridge: String) -> String {
    String(bridge.map { $0.isLetter || $0.isNumber ? $0 : "_" })
  }
}

/// A set of services that may reach and resolve each other. It is not a subnet: a task has one address, in however many
/// networks it is.
package struct ClusterNetwork: Hashable, Sendable, Identifiable {
  /// Holds every service that names no network. It is not stored.
  package static let `default` = ClusterNetwork(id: "default", name: "default")

  package var id: Identifier<ClusterNetwork>
  package var meta = Meta()
  /// Unique without regard to case.
  package var name: String
  package var labels: [String: String] = [:]
  /// A task that is in internal networks only reaches nothing outside the cluster.
  package var isInternal = false
  /// Grows whenever a service joins, which makes a concurrent deletion start over.
  package var bindings: UInt64 = 0
  package var unknown = UnknownFields()

  package init(id: Identifier<ClusterNetwork>, name: String) {
    self.id = id
    self.name = name
  }
}

/// A service's membership in a network.
package struct NetworkAttachment: Hashable, Sendable, Codable {
  package var name: String
  /// Further names of the service in this network.
  package var aliases: [String]
  /// A fixed address of the service's one task in this network.
  package var address: IPv4Address?

  package init(name: String, aliases: [String] = [], address: IPv4Address? = nil) {
    self.name = name
    self.aliases = aliases
    self.address = address
  }
}

extension TaskSpec {
  /// The networks that its tasks are in, by lower-case name, each with all aliases that hold there.
  package var memberships: [NetworkAttachment] {
    if network == .none { return [] }
    return (networks.isEmpty ? [NetworkAttachment(name: ClusterNetwork.default.name)] : networks).map {
      NetworkAttachment(name: $0.name.lowercased(), aliases: $0.aliases + networkAliases, address: $0.address)
    }
  }

  /// Whether it would lose a setting on a node's bridge.
  package var needsClusterNetwork: Bool {
    !networks.isEmpty || !networkAliases.isEmpty || ports.contains(where: \.isMesh)
  }

  /// The addresses that its task has beside the one from the cluster's range, in the order of its networks.
  package var fixedAddresses: [IPv4Address] { networks.compactMap(\.address) }
}

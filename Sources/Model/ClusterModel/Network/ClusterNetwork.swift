/// A set of services that may reach and resolve each other. It is not a subnet: a task has one address, however many
/// networks it is in.
package struct ClusterNetwork: Hashable, Sendable, Identifiable {
  /// The network of every service that names no network. It is not kept in the store.
  package static let `default` = ClusterNetwork(id: "default", name: "default")

  package var id: Identifier<ClusterNetwork>
  package var meta = Meta()
  /// Unique in the cluster, ignoring case.
  package var name: String
  package var labels: [String: String] = [:]
  /// A task whose networks are all internal cannot reach anything outside the cluster.
  package var isInternal = false
  /// Incremented when a service joins the network, so that a concurrent deletion of the network conflicts in the store.
  package var bindings: UInt64 = 0
  package var unknown = UnknownFields()

  package init(id: Identifier<ClusterNetwork>, name: String) {
    self.id = id
    self.name = name
  }
}

extension TaskSpec {
  /// The networks that the task joins, with lower-case names, and with `networkAliases` added to each one's aliases.
  package var memberships: [NetworkAttachment] {
    if network == .none { return [] }
    return (networks.isEmpty ? [NetworkAttachment(name: ClusterNetwork.default.name)] : networks).map {
      NetworkAttachment(name: $0.name.lowercased(), aliases: $0.aliases + networkAliases, address: $0.address)
    }
  }

  /// Whether the template has settings that work only in the cluster network, and not on a node's local bridge.
  package var needsClusterNetwork: Bool {
    !networks.isEmpty || !networkAliases.isEmpty || ports.contains(where: \.isMesh)
  }

  /// The fixed addresses that the task has in addition to its cluster address, in the order of its networks.
  package var fixedAddresses: [IPv4Address] { networks.compactMap(\.address) }
}

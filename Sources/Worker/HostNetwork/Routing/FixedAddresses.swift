import ClusterModel

/// How a node translates the fixed addresses of services. Pure.
///
/// A fixed address is never routed. The sending node replaces a fixed destination with the task's address in the
/// cluster's range, and the receiving node rewrites a sender's cluster address to that sender's fixed address. A fixed
/// address therefore moves with its task, and is visible only inside the service's networks.
struct FixedAddresses: Equatable {
  struct Key: Hashable {
    /// The network to whose members the translation applies.
    var network: String
    var address: IPv4Address
  }

  /// Maps each fixed address to the address of the task that has it.
  private(set) var destinations: [Key: IPv4Address] = [:]
  /// Maps each task's address to its fixed address.
  private(set) var sources: [Key: IPv4Address] = [:]

  var networks: Set<String> { Set(destinations.keys.map(\.network)) }

  /// Builds the translations. Two services may claim one address, for example after an automatic rollback. Routes are
  /// processed in sorted order, so that the same service wins on every node.
  init(_ routes: [ServiceID: ServiceRoute] = [:]) {
    for (_, route) in routes.sorted(on: \.key) {
      guard let record = route.record else { continue }
      let tasks = route.endpoints.filter { !$0.hasHostNetwork }
      // If the service has no task, map to its virtual IP, which refuses connections. Without a mapping, packets would
      // take the default route.
      let target = (route.targets.first ?? tasks.first { $0.state != .stopping })?.address ?? record.virtualIP
      for network in record.networks {
        // Translate in all of the service's networks, because a program may advertise this address in any of them.
        for address in route.fixedAddresses { destinations[Key(network: network.name, address: address)] = target }
        guard let address = network.address else { continue }
        for task in tasks { sources[Key(network: network.name, address: task.address)] = address }
      }
    }
  }
}

extension ServiceRoute {
  var fixedAddresses: [IPv4Address] { record?.networks.compactMap(\.address) ?? [] }
}

package import ClusterModel
package import ClusterStore

/// Keeps services consistent with the networks and mesh ports that they use.
package enum NetworkRules {
  /// A new service with its virtual IP and its assigned ports.
  package static func newService(id: ServiceID, spec: ServiceSpec, in view: StoreView) throws -> ClusterService {
    var service = ClusterService(id: id, spec: spec)
    service.spec.task = try PortAssignment.assigningPorts(of: spec.task, in: view)
    service.virtualIP = AddressRules.freeVirtualIP(for: id, preferring: view.downService(spec)?.virtualIP, in: view)
    if service.virtualIP == nil, let range = view.cluster?.range {
      throw WarrenError(
        .resourceExhausted,
        "service \(spec.name) was not created; all virtual IPs of \(range) are taken; delete a service")
    }
    return service
  }

  /// Checks the networks and ports of a service's new template.
  /// - Throws: `notFound` for a network that does not exist, `alreadyExists` for a port that is taken.
  package static func bindNetworks(
    of spec: ServiceSpec, service: ServiceID, previous: ServiceSpec? = nil, in transaction: inout StoreTransaction
  ) throws {
    let template = spec.task
    if template.needsClusterNetwork { _ = try AddressRules.availableRange(in: transaction.view) }
    for attachment in template.networks where previous?.task.networks.contains(attachment) != true {
      var network = try transaction.view.findNetwork(attachment.name, orID: false)
      guard network != .default else { continue }
      network.bindings += 1
      try transaction.put(network)
    }
    let kept = Set(previous?.claimedPorts ?? [])
    let added = spec.claimedPorts.filter { !kept.contains($0) }
    if added.isEmpty { return }
    let published = PortIndex(transaction.view.services.filter { $0.id != service }.flatMap(\.spec.claimedPorts))
    for port in added {
      guard let holder = transaction.view.holder(of: port, other: service, published: published) else { continue }
      throw WarrenError(
        .alreadyExists, "port \(port.displayText) is taken by \(holder); nothing was changed; publish another port")
    }
  }

  /// - Throws: `alreadyExists` when the name is taken, `failedPrecondition` while the cluster network is off.
  package static func create(_ network: ClusterNetwork, in transaction: inout StoreTransaction) throws {
    _ = try AddressRules.availableRange(in: transaction.view)
    if transaction.view.contains(ObjectName(.network, network.name)) {
      throw WarrenError(.alreadyExists, "network \(network.name) exists already; use it, or choose another name")
    }
    try transaction.put(network)
  }

  /// - Throws: `failedPrecondition`, naming the services that still use the network.
  package static func delete(_ network: ClusterNetwork, in transaction: inout StoreTransaction) throws {
    if network == .default {
      throw WarrenError(.failedPrecondition, "network default cannot be deleted; services that name none are in it")
    }
    if let users = transaction.view.networkUsers()[network.name.lowercased()] {
      throw WarrenError(
        .failedPrecondition,
        "network \(network.name) is in use by \(users.count == 1 ? "service" : "services") \(users.joined(separator: ", ")); "
          + "nothing was deleted; take them out first with 'warren service update --network-rm'")
    }
    try transaction.remove(network)
  }
}

extension StoreView {
  package func findNetwork(_ text: String, orID: Bool = true) throws(WarrenError) -> ClusterNetwork {
    if text.lowercased() == ClusterNetwork.default.name { return .default }
    if let network = network(named: text) ?? (orID ? networks[Identifier(text)] : nil) { return network }
    throw WarrenError(
      .notFound,
      "network \(text.quoted) does not exist; create it with 'warren network create NAME', or see: warren network list")
  }

  /// Maps each network's lower-case name to the sorted names of the services that use it. This counts a service's
  /// current template, its tasks that have not ended, and the revision that an unfinished rollout may roll back to.
  package func networkUsers() -> [String: [String]] {
    var users: [String: [String]] = [:]
    for service in services {
      let live = tasksAndRuns(ofService: service.id).filter { !$0.status.state.isTerminal }.map(\.spec)
      let templates = service.templatesInUse + live
      for name in Set(templates.flatMap { $0.memberships.map(\.name) }) {
        users[name, default: []].append(service.spec.name)
      }
    }
    return users.mapValues { $0.sorted() }
  }

  /// Describes who already uses the port: another service, or Warren itself. A mesh port is open on every node, so it
  /// conflicts with any other use of its number. Two non-mesh ports are no conflict here, because the scheduler keeps
  /// their tasks on different nodes.
  fileprivate func holder(of port: PublishedPort, other id: ServiceID, published: PortIndex) -> String? {
    if let other = service(withMeshPort: port), other.id != id { return other.asPortHolder(", on every node") }
    guard port.isMesh else { return nil }
    if let taken = published.conflict(with: port),
      let other = services.first(where: { $0.id != id && $0.spec.claimedPorts.contains(taken) })
    {
      return other.asPortHolder("")
    }
    return nodes.keeper(of: port).map { "Warren itself on node \($0.id)" }
  }
}

extension ClusterService {
  fileprivate func asPortHolder(_ place: String) -> String {
    let stopped = ", which is stopped and keeps its ports until 'warren service delete \(spec.name)'"
    return "service \(spec.name)" + (control.isStopped ? stopped : place)
  }
}

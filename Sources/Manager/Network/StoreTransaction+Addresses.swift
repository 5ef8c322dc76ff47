package import ClusterModel
import ClusterStore
import Consensus
import Orchestration

/// Stores what `AddressAllocator` decides.
extension StoreTransaction {
  /// Turns the cluster network on if nothing is in the way, and gives nodes their blocks and lanes.
  package mutating func admitNodesToNetwork() throws {
    if view.cluster?.range == nil {
      guard view.nodes.contains(where: { $0.description.underlay != nil }), let range = try? view.availableRange() else { return }
      try raiseFeatureLevel(to: .networks)
      guard var cluster = view.cluster else { return }
      (cluster.range, cluster.requestedRange) = (range, nil)
      try put(cluster)
    }
    guard let range = view.cluster?.range else { return }
    var allocator = AddressAllocator(range: range, nodes: view.nodes)
    for stored in view.nodes.sorted(by: { $0.id < $1.id }) {
      var node = stored
      allocator.admit(&node)
      if node.blocks != stored.blocks || node.relayLane != stored.relayLane { try put(node) }
    }
  }

  /// Gives an address to every task that has just been placed. Services and tasks from before the network was on get
  /// theirs too, as many as fit.
  /// - Returns: whether some of those are left.
  mutating func assignAddresses(services: [ServiceID]) throws -> Bool {
    guard let range = view.cluster?.range else { return false }
    var budget = TransactionBudget(bytes: maximumCommandSize / 8)
    let needy = view.tasks.filter { $0.address == nil && $0.isPlaced && !$0.status.state.isTerminal && $0.spec.network != .none }
    var allocator = AddressAllocator(range: range, nodes: view.nodes)
    for (id, tasks) in Dictionary(grouping: needy, by: \.nodeID) {
      guard let stored = id.flatMap(view.node), !stored.blocks.isEmpty else { continue }
      var node = stored
      var taken = Set(view.tasks(onNode: node.id).filter { !$0.status.state.isTerminal }.compactMap(\.address))
      for var task in tasks where hasChanged(task) || budget.take(task) {
        guard let address = allocator.address(for: task, on: &node, taken: taken) else { break }
        taken.insert(address)
        task.address = address
        try put(task)
      }
      if node.blocks != stored.blocks { try put(node) }
    }
    for id in services {
      guard var service = view.service(id), service.virtualIP == nil, let address = view.freeVirtualIP(for: id) else { continue }
      guard budget.take(service) else { break }
      service.virtualIP = address
      try put(service)
    }
    return budget.isExhausted
  }
}

extension StoreView {
  /// The cluster's range, or the one that it is about to get.
  /// - Throws: `failedPrecondition` saying why the cluster network is off.
  package func availableRange() throws(WarrenError) -> ClusterRange {
    if let range = cluster?.range { return range }
    try FeatureLevel.networks.require(ofManagersAmong: nodes)
    return try AddressAllocator.chooseRange(requested: cluster?.requestedRange, nodes: nodes)
  }

  /// Why a worker is outside the cluster network; nil when it is inside.
  package func networkProblem(of node: ClusterNode) -> String? {
    guard node.blocks.isEmpty, node.roles.contains(.worker), node.state == .ready else { return nil }
    do {
      let range = try availableRange()
      if let obstacle = AddressAllocator(range: range, nodes: nodes).obstacle(for: node) { return obstacle }
      return nodes.reduce(0) { $0 + $1.blocks.count } < range.blocks.count ? nil : "the cluster range \(range) has no free block; remove a node"
    } catch { return error.message }
  }

  /// What a joining node is told if it uses addresses of the cluster's range.
  package func clashNote(for node: ClusterNode) -> String? {
    guard let range = cluster?.range, let underlay = node.description.underlay else { return nil }
    if let obstacle = AddressAllocator(range: range, nodes: nodes).obstacle(for: node) {
      return "node \(node.id) stays outside the cluster network: \(obstacle)"
    }
    guard let host = underlay.remoteHosts.first(where: range.subnet.contains) else { return nil }
    return "this machine uses \(host), which is in the cluster range \(range); the cluster avoids that address, "
      + "but hides any other host whose address it hands out"
  }

  /// Nil while the network is off, and when all are taken.
  func freeVirtualIP(for id: ServiceID) -> IPv4Address? {
    guard let range = cluster?.range else { return nil }
    return AddressAllocator.virtualIP(for: id, in: range) { address in
      service(withVirtualIP: address) != nil
        || nodes.contains { $0.description.underlay?.remoteHosts.contains(address) == true }
    }
  }
}

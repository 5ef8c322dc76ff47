package import ClusterModel
package import ClusterStore
import Consensus
import Orchestration

/// Stores what `AddressAllocator` decides.
package enum AddressRules {
  /// Turns the cluster network on if possible, and assigns each node its address blocks and its `relayLane`.
  package static func admitNodesToNetwork(in transaction: inout StoreTransaction) throws {
    if transaction.view.cluster?.range == nil {
      guard transaction.view.nodes.contains(where: { $0.description.underlay != nil }),
        let range = try? availableRange(in: transaction.view)
      else { return }
      guard var cluster = transaction.view.cluster else { return }
      cluster.range = range
      cluster.requestedRange = nil
      try transaction.put(cluster)
    }
    let view = transaction.view
    guard let range = view.cluster?.range else { return }
    var allocator = allocator(for: range, in: view)
    for stored in view.nodes.filter(AddressAllocator.mayAdmit).sorted(on: \.id) {
      var node = stored
      allocator.admit(&node)
      if node.blocks != stored.blocks || node.relayLane != stored.relayLane { try transaction.put(node) }
    }
  }

  /// Gives an address to every task that has just been placed. Services and tasks that predate the cluster network get
  /// addresses too, as many as fit in the transaction.
  /// - Returns: whether any services or tasks are left for another transaction.
  package static func assignAddresses(services: [ServiceID], in transaction: inout StoreTransaction) throws -> Bool {
    let view = transaction.view
    guard let range = view.cluster?.range else { return false }
    var budget = TransactionBudget(bytes: maximumCommandSize / 8)
    var allocator = allocator(for: range, in: view)
    for (id, tasks) in Dictionary(grouping: view.tasks(with: .lacksAddress), by: \.nodeID) {
      guard let stored = id.flatMap(view.node), !stored.blocks.isEmpty else { continue }
      var node = stored
      var taken = Set(view.tasks(onNode: node.id).filter { !$0.status.state.isTerminal }.compactMap(\.address))
      for var task in tasks where transaction.hasChanged(task) || budget.take(task) {
        guard let address = allocator.address(for: task, on: &node, taken: taken) else { break }
        taken.insert(address)
        task.address = address
        try transaction.put(task)
      }
      if node.blocks != stored.blocks { try transaction.put(node) }
    }
    for id in services {
      guard var service = transaction.view.service(id), service.virtualIP == nil,
        let address = freeVirtualIP(for: id, in: transaction.view)
      else { continue }
      guard budget.take(service) else { break }
      service.virtualIP = address
      try transaction.put(service)
    }
    return budget.isExhausted
  }

  /// The cluster's address range, or the range that it will get when the cluster network is turned on.
  /// - Throws: `failedPrecondition` saying why the cluster network is off.
  package static func availableRange(in view: StoreView) throws(WarrenError) -> ClusterRange {
    if let range = view.cluster?.range { return range }
    return try AddressAllocator.chooseRange(requested: view.cluster?.requestedRange, nodes: view.nodes)
  }

  /// Why a worker is outside the cluster network; nil when it is inside.
  package static func networkProblem(of node: ClusterNode, in view: StoreView) -> String? {
    guard node.blocks.isEmpty, node.isWorker, node.state == .ready else { return nil }
    do {
      let range = try availableRange(in: view)
      if let obstacle = allocator(for: range, in: view).obstacle(for: node) { return obstacle }
      return view.nodes.reduce(0) { $0 + $1.blocks.count } < range.blocks.count
        ? nil : "the cluster range \(range) has no free block; remove a node"
    } catch { return error.message }
  }

  /// Returns a warning if a joining node's own addresses clash with the cluster's address range.
  package static func clashNote(for node: ClusterNode, in view: StoreView) -> String? {
    guard let range = view.cluster?.range, let underlay = node.description.underlay else { return nil }
    if let obstacle = allocator(for: range, in: view).obstacle(for: node) {
      return "node \(node.id) stays outside the cluster network: \(obstacle)"
    }
    guard let host = underlay.remoteHosts.first(where: range.subnet.contains) else { return nil }
    return "this machine uses \(host), which is in the cluster range \(range); the cluster avoids that address, "
      + "but hides any other host whose address it hands out"
  }

  private static func allocator(for range: ClusterRange, in view: StoreView) -> AddressAllocator {
    let cached = view.nodes.derived { AddressAllocator(range: range, nodes: $0) }
    return cached.range == range ? cached : AddressAllocator(range: range, nodes: view.nodes)
  }

  /// Returns nil while the cluster network is off, or if all virtual IPs are taken.
  static func freeVirtualIP(for id: ServiceID, preferring earlier: IPv4Address? = nil, in view: StoreView)
    -> IPv4Address?
  {
    guard let range = view.cluster?.range else { return nil }
    let allocator = allocator(for: range, in: view)
    func isTaken(_ address: IPv4Address) -> Bool {
      view.service(withVirtualIP: address) != nil || allocator.remoteHosts.contains(address)
    }
    if let earlier, range.virtualIPs.contains(earlier), !isTaken(earlier) { return earlier }
    return AddressAllocator.virtualIP(for: id, in: range, isTaken: isTaken)
  }
}

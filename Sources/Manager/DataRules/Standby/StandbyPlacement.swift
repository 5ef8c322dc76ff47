package import ClusterModel
package import ClusterStore
package import Orchestration

/// Determines which nodes can hold the standby copy for a group of volumes, and what would prevent a failover. Pure.
package struct StandbyPlacement {
  static let noSecondWorker = "the cluster has no second worker"

  /// The data that fails over together, sorted by name. Some records may have no data yet.
  package let records: [ClusterVolume]
  package let users: [DataGraph.User]
  /// The services in `users`, without duplicates.
  package let services: [ClusterService]
  let view: StoreView

  package let graph: DataGraph
  private let fit: Fit

  /// - Parameter graph: the view's graph, if the caller has already built it.
  package init(_ start: [ClusterVolume], user: DataGraph.User? = nil, graph: DataGraph? = nil, in view: StoreView) {
    self.view = view
    let graph = graph ?? DataGraph(view)
    self.graph = graph
    let node = start.lazy.compactMap(\.nodeID).first
    let movable = start.filter { $0.obstacleToStandby == nil }
    let group = graph.sameNode(as: movable, slot: user.map { ($0.service.id, $0.slot) })
    // Leave out a global service's per-node volumes, even if that service also mounts one of the group's directories.
    let ofGlobal = group.users.filter { $0.slot == 0 }.flatMap(\.uses).filter { $0.record.isOfGlobalService }
    let ofOthers = group.users.filter { $0.slot > 0 }.flatMap(\.uses).map(\.record) + start
    let staying = Set(ofGlobal.map(\.record.id)).subtracting(ofOthers.map(\.id))
    records = group.records.filter {
      $0.obstacleToStandby == nil && !staying.contains($0.id) && graph.outermost($0).id == $0.id
        && (node == nil || $0.nodeID ?? node == node)
    }
    users = group.users
    services = group.users.map(\.service).distinct(by: \.id)
    // A failover rewrites the node constraint that a deploy added for a relative path.
    fit = Fit(group.users, moving: records.filter { $0.shared == nil })
  }

  /// The node with the data, or nil until the data is first used.
  package var primary: NodeID? { records.lazy.compactMap(\.nodeID).first }
  /// The strictest of the records' policies.
  package var policy: StandbyPolicy? { StandbyPolicy.strictest(of: records.compactMap(\.standby)) }
  private var workers: [ClusterNode] { view.nodes.filter(\.isWorker).sorted(on: \.id) }

  /// Why the node cannot take the data and its services now.
  package func obstacle(on id: NodeID) -> String? {
    if let obstacle = lastingObstacle(on: id) ?? view.node(id)?.obstacleToVolumes { return obstacle }
    for record in records {
      if let server = record.shared?.server, !view.isReady(server) || view.node(server)?.isRebooting == true {
        return "node \(server), which has the files of \(record.name) on its disk, is away"
      }
      if record.shared?.isUsable(on: id) == false {
        return "node \(id) does not have the file system of \(record.name) mounted"
      }
    }
    return nil
  }

  /// Like `obstacle(on:)`, but accepts a node that is down, draining or outdated, since that is expected to end.
  package func lastingObstacle(on id: NodeID) -> String? {
    guard let node = view.node(id), !node.leaving else { return "node \(id) is not in the cluster" }
    if id == primary { return "node \(id) has the data itself" }
    if let obstacle = node.obstacleToStandbys { return obstacle }
    if let record = records.first(where: { $0.shared?.isProven(on: id) == false }) {
      return "node \(id) does not share \(record.hostPath ?? record.name)"
    }
    return fit.obstacle(on: node, waiving: [.state, .equipment, .room])
  }

  /// The device or path that the services need and the node lacks, or nil. The node can still be a standby, because a
  /// device such as a USB stick can be moved there after a failure.
  package func hardwareObstacle(on id: NodeID) -> String? {
    view.node(id).flatMap { fit.obstacle(on: $0, waiving: [.state, .room]) }
  }

  /// Why a service would not start after a failover to the node. The operator may override this only if the primary is
  /// lost.
  package func obstacleToServing(on id: NodeID) -> String? { obstacle(on: id) ?? hardwareObstacle(on: id) ?? tie }

  /// What the services need and `node` lacks, unless tasks make way.
  package func shortage(on node: ClusterNode) -> String? {
    fit.obstacle(on: node, beside: view.tasks(onNode: node.id), waiving: [.state])
  }

  /// The best node for a new standby.
  /// - Parameter last: a node that is taken only if no other fits.
  func bestNode(for policy: StandbyPolicy, last: NodeID? = nil) -> NodeID? {
    let architecture = primary.flatMap(view.node)?.description.architecture
    func rank(_ node: ClusterNode) -> [Int] {
      let drawbacks = [
        node.id == last, hardwareObstacle(on: node.id) != nil,
        node.description.architecture != architecture, shortage(on: node) != nil,
        policy.failover.hasFence && !view.quorumSurvives(node.id), !node.diskPressure.isEmpty,
      ]
      return drawbacks.map { $0 ? 1 : 0 } + [view.standbyGroups.count { $0.standbyNode == node.id }]
    }
    return workers.filter { obstacle(on: $0.id) == nil }.min { rank($0).lexicographicallyPrecedes(rank($1)) }?.id
  }

  /// The node that the policy names, unless that node has become the primary or left the cluster.
  func namedNode(by policy: StandbyPolicy) -> NodeID? {
    policy.node.flatMap { $0 != primary && view.node($0) != nil ? $0 : nil }
  }

  /// Why no node can take the standby, or nil if one can.
  /// - Parameter isLasting: if true, nodes that are down, draining or outdated count as suitable.
  package func lackOfNode(for policy: StandbyPolicy, isLasting: Bool) -> String? {
    if let obstacle = primary.flatMap(view.node)?.obstacleToStandbys { return obstacle }
    if !isLasting, let reason = primary.flatMap(view.node)?.outdatedReason { return reason }
    let check = { (node: NodeID) in isLasting ? lastingObstacle(on: node) : obstacle(on: node) }
    if let named = namedNode(by: policy), let obstacle = check(named) { return obstacle }
    let others = workers.map(\.id).filter { $0 != primary }
    let reasons = others.compactMap(check)
    if others.count - reasons.count >= (primary == nil ? 2 : 1) { return nil }
    return reasons.isEmpty ? Self.noSecondWorker : reasons.prefix(3).joined(separator: ", ")
  }

  /// Describes data that cannot fail over and so keeps a service on the primary node; nil if there is none.
  package var tie: String? {
    for user in users {
      let spec = user.service.spec
      if spec.mode == .global { return "the global service \(spec.name) has its own data on each node" }
      for mount in spec.task.container.mounts {
        let used = user.uses.filter { $0.target == mount.target }.map { graph.outermost($0.record) }
        if used.contains(where: { $0.obstacleToStandby == nil || $0.options.isShared }) { continue }
        if used.first?.options.type == "tmpfs" { continue }
        guard let name = mount.dataPath ?? used.first?.name else { continue }
        if !mount.readOnly { return "\(spec.name) also writes to \(name), which can have no standby" }
        // A single record means that only one node has the read-only path. A path that all nodes have gets no record.
        if used.count == 1 { return "\(spec.name) also reads \(name), which only its node has" }
      }
    }
    return nil
  }

  /// Why automatic failover is refused, and the remedy.
  package var obstacleToAuto: String? {
    if let service = services.first(where: { usesHostNetwork($0.spec.task) }) {
      return "\(service.spec.name) uses the host's network, where it cannot be fenced; publish its ports instead"
    }
    let names = Set(services.map { $0.spec.name.lowercased() })
    let joiners = view.services.filter { !$0.deleting && names.contains($0.spec.task.networkOf.lowercased()) }
    if let service = (services + joiners).first(where: { canRemoveFence($0.spec.task) }) {
      return "\(service.spec.name) cannot be fenced, because a container in its network namespace is privileged or "
        + "has NET_ADMIN, and could remove the fence; take that right away"
    }
    // An outdated node does not fence the writers of shared storage.
    if records.contains(where: { $0.shared != nil }), let reason = primary.flatMap(view.node)?.outdatedReason {
      return reason
    }
    if let tie { return "\(tie); keep all of its data in volumes or relative paths, in a replicated service" }
    let homes = primary.map { [$0] } ?? workers.map(\.id).filter { lastingObstacle(on: $0) == nil }
    guard let home = homes.first, !homes.contains(where: view.quorumSurvives) else { return nil }
    return "it needs a quorum of managers that survives node \(home); "
      + "run three managers, or keep the data on a node that is not a manager"
  }

  /// Why the default failover is manual with a standby on this node. Unlike with `auto`, the owner has not accepted
  /// that a fence may stop the service.
  package func obstacleToLossless(on node: NodeID?, isDistant: Bool = false) -> String? {
    if let obstacleToAuto { return obstacleToAuto }
    if let node, !view.quorumSurvives(node) {
      return "node \(node) has both the standby and the quorum, so its loss would stop the writers; run three managers"
    }
    // 0.8.0 reads this mode as `manual`, and would not keep the fence up.
    let older = view.nodes.filter { ($0.holdsLog || $0.id == primary) && $0.description.featureLevel < .release09 }
    if let id = older.map(\.id).min() { return "node \(id) runs an earlier release; upgrade Warren there" }
    return isDistant ? "its standby is over 5 ms away; to fence it all the same, set its failover to auto" : nil
  }

  /// Describes a task that cannot be fenced off from the network, such as an old revision's task or a one-off command.
  package var unfencedTask: String? {
    view.tasks(using: records).first { usesHostNetwork($0.spec) || canRemoveFence($0.spec) }
      .map { "\($0.displayName) still runs with the host's network or NET_ADMIN" }
  }

  private func usesHostNetwork(_ task: TaskSpec) -> Bool { withOwners(task).contains { $0.network == .host } }

  /// Whether the task could remove its fence. The fence is a firewall rule inside the network namespace, and VPN
  /// clients flush such rules.
  private func canRemoveFence(_ task: TaskSpec) -> Bool {
    withOwners(task).map(\.container).contains { container in
      let added = container.capAdd.map { $0.uppercased().replacing("CAP_", with: "") }
      return container.options.isPrivileged || container.hasPrivilegedStep || added.contains("NET_ADMIN")
        || added.contains("ALL")
    }
  }

  /// The task, followed by the chain of tasks whose network namespace it joins. The length limit guards against cycles.
  private func withOwners(_ task: TaskSpec) -> [TaskSpec] {
    Array(sequence(first: task) { view.service(named: $0.networkOf)?.spec.task }.prefix(8))
  }
}

extension StandbyPolicy {
  /// Merges the policies of volumes that fail over together. A chosen failover wins over the default.
  static func strictest(of policies: [StandbyPolicy]) -> StandbyPolicy? {
    let chosen = policies.first { $0.failover == .auto } ?? policies.first { $0.failover == .manual }
    guard var merged = chosen ?? policies.first else { return nil }
    for policy in policies {
      merged.node = merged.node ?? policy.node
      merged.interval = min(merged.interval, policy.interval)
      merged.bandwidth = [merged.bandwidth, policy.bandwidth].compactMap(\.self).min()
      merged.wal = max(merged.wal, policy.wal)
      // Copying the group takes as long as copying its slowest member.
      merged.maxFreeze = max(merged.maxFreeze, policy.maxFreeze)
      if policy.failover == merged.failover { merged.maxLoss = min(merged.maxLoss, policy.maxLoss) }
    }
    return merged
  }
}

extension ClusterNode {
  /// Why the node can be neither a primary nor a standby.
  package var obstacleToStandbys: String? {
    if !isWorker { return "node \(id) runs no containers" }
    return blocks.isEmpty ? "node \(id) is outside the cluster network" : nil
  }
}

extension StoreView {
  func quorumSurvives(_ id: NodeID) -> Bool { node(id)?.holdsLog != true || !nodes.vitalManagers.contains(id) }
}

extension ClusterVolume {
  static let absolutePathObstacle = "it is an absolute path that no other node shares; use a volume or a relative path"
  static let spreadObstacle = "its service mounts it on any node, and so needs none"

  /// Why this kind of data can have no standby.
  package var obstacleToStandby: String? {
    switch kind {
    case .mount where shared != nil || options.isShared, .absolutePath where shared != nil: nil
    case .superseded: "it is superseded data; give \(superseded?.volume ?? name) a standby instead"
    case .mount: "it is a mount whose data Warren does not keep; use a plain volume"
    case .absolutePath: Self.absolutePathObstacle
    case .anonymous where owner?.slot == 0: "its global service has one on each node"
    default: isRetired ? "no task will mount it again; see: warren volume list" : nil
    }
  }
}

extension ClusterVolume {
  /// Why shared storage can have no standby for this user.
  func obstacleToStandby(for user: DataGraph.User) -> String? {
    guard options.isShared else { return isSpread(for: user.service.spec.name) ? Self.spreadObstacle : nil }
    return user.service.dataSlots == 1...1 ? nil : Self.spreadObstacle
  }
}

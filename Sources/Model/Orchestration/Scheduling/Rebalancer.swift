package import ClusterModel

/// Finds the tasks that the scheduler would now place on a less loaded node. It has no I/O and no clock.
package enum Rebalancer {
  package struct Move: Sendable {
    package let task: ClusterTask
    package let to: NodeID
  }

  /// The maximum number of moves, so that a rebalance fits into one transaction. The next rebalance moves the rest.
  package static let mostMoves = 100

  /// Chooses the tasks to move. It takes them from the most loaded node first, to minimize the number of moves.
  /// - Parameter singleReplicas: whether to also move a Compose service's only container, which loses any data in the
  ///   container's writable layer.
  package static func moves(
    services: [ClusterService], tasks: [ClusterTask], nodes: [ClusterNode], singleReplicas: Bool, now: Timestamp
  ) -> [Move] {
    let tasks = tasks.filter { $0.run == nil }
    var placed = tasks.filter(\.isPlaced).sorted { ($0.serviceName, $0.slot, $0.id) < ($1.serviceName, $1.slot, $1.id) }
    let movable = movableServices(services.filter { singleReplicas || !$0.spec.isSingleContainer }, tasks)
    var candidates = placed.indices.filter {
      placed[$0].isMeantToRun && movable.contains(placed[$0].serviceID) && !placed[$0].isTiedToNode
    }
    var moves: [Move] = []
    while moves.count < mostMoves {
      var load = ClusterLoad(nodes: nodes)
      for task in placed { load.add(task, now: now) }
      let ranked = candidates.compactMap { index in load.crowding(at: placed[index]).map { (index, $0) } }
      let fullestFirst = ranked.sorted { $1.1.lexicographicallyPrecedes($0.1) }.map(\.0)
      guard let index = fullestFirst.first(where: { load.betterNode(for: placed[$0]) != nil }),
        let target = load.betterNode(for: placed[index])
      else { break }
      moves.append(Move(task: placed[index], to: target))
      placed[index].nodeID = target
      candidates.removeAll { $0 == index }
    }
    return moves
  }

  /// The services whose tasks may move: all tasks are up, no rollout, stop or deletion is under way, and no network
  /// namespace is shared.
  private static func movableServices(_ services: [ClusterService], _ tasks: [ClusterTask]) -> Set<ServiceID> {
    let unsettled = Set(tasks.filter { $0.isMeantToRun && !$0.status.isUp }.map(\.serviceID))
    let networkOwners = Set(services.map { $0.spec.task.networkOf.lowercased() })
    let movable = services.filter { service in
      let spec = service.spec
      guard !service.deleting, !service.isRolling, !service.control.isStopped else { return false }
      guard spec.task.networkOf.isEmpty, !networkOwners.contains(spec.name.lowercased()) else { return false }
      // Do not move a task that runs only once, because its replacement would repeat the work.
      return spec.task.followsCompose || spec.task.restart.condition != .none
    }
    return Set(movable.map(\.id)).subtracting(unsettled)
  }
}

extension ServiceSpec {
  package var isSingleContainer: Bool { task.followsCompose && mode.replicas == 1 }
}

extension ClusterTask {
  /// Whether the task must stay on its node: because of its data, because it uses the node's files or devices, or
  /// because clients reach it at that node's address.
  fileprivate var isTiedToNode: Bool {
    let container = spec.container
    if slot < 1 || isPinned || !volumes.isEmpty || !status.anonymousVolumes.isEmpty { return true }
    if container.mounts.contains(where: { $0.kind != .tmpfs }) { return true }
    return !container.devices.isEmpty || spec.network == .host || spec.ports.contains { !$0.isMesh }
  }
}

extension ClusterLoad {
  /// The load on the task's node, not counting the task itself. The result is a list of task counts, most significant
  /// first, for lexicographic comparison.
  fileprivate func crowding(at task: ClusterTask) -> [Int]? {
    task.nodeID.flatMap(position).flatMap { preferences([$0], for: task).first }.map(Self.crowding)
  }

  fileprivate func betterNode(for task: ClusterTask) -> NodeID? {
    guard let own = crowding(at: task),
      let (best, preference) = candidates(for: task).min(by: { $0.1 < $1.1 })
    else { return nil }
    return Self.crowding(preference).lexicographicallyPrecedes(own) ? nodes[best].node.id : nil
  }

  private static func crowding(_ value: Preference) -> [Int] { [value.ofGroup, value.ofService, value.ofAll] }
}

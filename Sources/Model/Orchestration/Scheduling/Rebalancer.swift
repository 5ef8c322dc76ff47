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
    let unsettled = tasks.filter { $0.isMeantToRun && !$0.status.isUp }.map(\.serviceID)
    let movable = Set(movableServices(services).map(\.id)).subtracting(unsettled)
    let servicesByID = services.indexed(by: \.id)
    let directory = NodeDirectory(nodes)
    var candidates = placed.indices.filter { index in
      let task = placed[index]
      guard task.isMeantToRun, movable.contains(task.serviceID), !directory.isPaused(task.nodeID) else { return false }
      let ties = Ties(of: task, service: servicesByID[task.serviceID]?.spec)
      return !ties.hold(against: .rebalance) { singleReplicas && $0 == .ownFiles }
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

  /// The task that may move if all of the service's replicas are up, and share a node or a value of their first spread
  /// preference; with that node or value in words. The task may read paths of its node.
  package static func crowded(
    _ service: ClusterService, tasks: [ClusterTask], among services: some Sequence<ClusterService>, nodes: NodeDirectory
  ) -> (task: ClusterTask, place: String)? {
    guard tasks.count > 1, tasks.count == service.spec.mode.replicas, let place = sharedPlace(of: tasks, nodes: nodes),
      tasks.allSatisfy({ $0.status.isUp && $0.nodeID.map(nodes.isUp) == true && !nodes.isPaused($0.nodeID) }),
      movableServices(Array(services)).contains(where: { $0.id == service.id })
    else { return nil }
    let movable = tasks.filter { task in
      !Ties(of: task, service: service.spec).hold(against: .rebalance) {
        if case .readPath = $0 { true } else { false }
      }
    }
    return movable.max { $0.slot < $1.slot }.map { ($0, place) }
  }

  /// The smallest single point of failure of all these tasks: their node, or their value of the first spread
  /// preference.
  package static func sharedPlace(of tasks: [ClusterTask], nodes: NodeDirectory) -> String? {
    let ids = Set(tasks.compactMap(\.nodeID))
    if ids.count == 1 { return ids.first.map { "node \($0)" } }
    guard let label = tasks.first?.spec.placement.spread.first?.dropFirst("node.labels.".count) else { return nil }
    let values = Set(ids.map { nodes[$0]?.labels[String(label)] ?? "" })
    return values.count == 1 ? values.first.map { "\(label) \($0.quoted)" } : nil
  }

  /// The services whose tasks may move: no rollout, stop or deletion is under way, and no network namespace is shared.
  static func movableServices(_ services: [ClusterService]) -> [ClusterService] {
    let networkOwners = Set(services.map { $0.spec.task.networkOf.lowercased() })
    return services.filter { service in
      let spec = service.spec
      guard !service.deleting, !service.isRolling, !service.control.isStopped else { return false }
      return spec.task.networkOf.isEmpty && !networkOwners.contains(spec.name.lowercased())
    }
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

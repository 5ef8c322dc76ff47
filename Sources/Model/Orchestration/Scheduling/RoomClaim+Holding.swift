package import ClusterModel

extension RoomClaim {
  /// Nil if the slots reserve nothing and publish no port.
  package init?(
    of group: StandbyGroupID, for slots: [DataGraph.User], on node: NodeID, isDue: Bool,
    among services: some Sequence<ClusterService>, tasksOnNode: [ClusterTask]
  ) {
    tasks = slots.map { ClusterTask(nextOf: $0.service, slot: $0.slot) }
    guard tasks.contains(where: { $0.spec.reservations != Resources() || $0.spec.ports.contains { !$0.isMesh } }) else {
      return nil
    }
    self.group = group
    self.node = node
    self.isDue = isDue
    let own = Set(tasks.map(\.serviceID))
    let others = Rebalancer.movableServices(Array(services)).filter { !own.contains($0.id) }.indexed(by: \.id)
    // Tasks that are stopping anyway come first, and a service's only replica last.
    func rank(_ task: ClusterTask) -> (Int, Int64, String) {
      let cost = !task.isMeantToRun ? 0 : others[task.serviceID]?.spec.mode.replicas == 1 ? 2 : 1
      return (cost, -task.spec.reservations.memoryBytes, task.displayName)
    }
    movable = tasksOnNode.filter { task in
      guard let spec = others[task.serviceID]?.spec, task.run == nil, task.isOccupying(node) else { return false }
      return !Ties(of: task, service: spec).hold(against: .rebalance) { $0 == .ownFiles }
    }.sorted { rank($0) < rank($1) }
  }

  /// What each claim that cannot be met lacks, and whether that is a port or room.
  package static func shortages(
    of claims: [RoomClaim], tasks: some Sequence<ClusterTask>, nodes: some Sequence<ClusterNode>, now: Timestamp
  ) -> [StandbyGroupID: (text: String, cause: LossCause)] {
    var load = ClusterLoad(nodes: nodes)
    for task in tasks where task.status.state != .pending { load.add(task, now: now) }
    var shortages: [StandbyGroupID: (text: String, cause: LossCause)] = [:]
    for claim in claims {
      guard case .unmet(let unfit) = claim.hold(in: &load) else { continue }
      let names = claim.tasks.map(\.serviceName).distinct { $0 }.abridgedList
      shortages[claim.group] = ("\(names) would not start on node \(claim.node): \(unfit.text)", unfit.cause ?? .room)
    }
    return shortages
  }

  enum Outcome {
    case held(makingWay: [ClusterTask])
    case unmet(Unfit)
  }

  /// Holds the room on the claim's node, and room on other nodes for the tasks that have to make way.
  func hold(in load: inout ClusterLoad) -> Outcome {
    guard let position = load.position(of: node) else { return .unmet(.down) }
    let need = tasks.map(\.spec.reservations).reduce(Resources(), +)
    let resources = ResourceFilter(reservations: need)
    var draft = load
    var makingWay: [ClusterTask] = []
    for task in movable where !draft.nodes[position].leaving.contains(where: { $0.id == task.id }) {
      let reserved = task.spec.reservations
      switch resources.check(draft.nodes[position].expected) {
      case .memory where reserved.memoryBytes > 0, .cpus where reserved.nanoCPUs > 0: break
      default: continue
      }
      let target = draft.candidates(for: task).filter { $0.position != position }.min { $0.1 < $1.1 }?.position
      if let target { draft.hold(task, at: target) } else if task.isMeantToRun { continue }
      draft.expectDeparture(of: task, from: position)
      if task.isMeantToRun { makingWay.append(task) }
    }
    let expected = draft.nodes[position].expected
    if let unfit = resources.check(expected) ?? tasks.lazy.compactMap({ HostPortFilter($0).check(expected) }).first {
      return .unmet(unfit)
    }
    for task in tasks { draft.hold(task, at: position) }
    load = draft
    return .held(makingWay: makingWay)
  }
}

/// Keeps a task out of room that is held for a failover.
struct HeldRoomFilter: PlacementFilter {
  let task: ClusterTask

  func check(_ load: NodeLoad) -> Unfit? {
    let others = load.held.filter { !$0.hasSlot(of: task) }
    // A global service's task has no other node to go to.
    guard let first = others.first, task.slot > 0 || task.run != nil else { return nil }
    var full = load
    for other in others { full.add(other) }
    let unfit = ResourceFilter(reservations: task.spec.reservations).check(full) ?? HostPortFilter(task).check(full)
    return unfit.map { .held(for: first.serviceName, $0.cause ?? .room) }
  }
}

extension ClusterTask {
  func hasSlot(of other: ClusterTask) -> Bool { serviceID == other.serviceID && slot == other.slot }
}

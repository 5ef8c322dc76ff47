import ClusterModel

extension ServicePlanner {
  /// Plans one task for each slot. A slot keeps its number when its task is replaced. Scaling down removes the least
  /// healthy slots first, and the highest numbers among equals. Scaling up takes the lowest free numbers.
  mutating func planReplicated(_ replicas: Int) {
    for task in tasks.values where task.slot < 1 { retire(task, as: .remove) }
    let bySlot = Dictionary(grouping: tasks.values.filter { $0.slot > 0 }, by: \.slot)
    let owned = bySlot.filter { $0.value.contains { $0.desiredState != .remove } }
    var kept = Set(owned.keys)

    // A deploy assigns data only to slots 1 to `replicas`, but a scale-down may have left slots with higher numbers.
    // When the service first mounts data, drop each such slot after its task stops, so that a lower number replaces it.
    for (slot, members) in owned where slot > replicas && service.spec.task.mountsData {
      guard !members.contains(where: { $0.isMeantToRun || $0.spec.mountsData || $0.hasData }) else {
        continue
      }
      kept.remove(slot)
      for task in members { retire(task, as: .remove) }
    }
    if kept.count > replicas {
      // Among equally healthy slots, the one that has restarted most often is removed first.
      let order = owned.map { slot, members in (fitness: fitness(members), restarts: restarts(members), slot: slot) }
        .sorted { ($0.fitness, -$0.restarts, -$0.slot) < ($1.fitness, -$1.restarts, -$1.slot) }
      // Each slot number has its own data, so a service with data always drops its highest-numbered slots. So does
      // Compose, whose users address a container by its number.
      let keepsLowest = mayHaveData || service.spec.task.followsCompose
      for slot in (keepsLowest ? kept.sorted(by: >) : order.map(\.slot)).prefix(kept.count - replicas) {
        kept.remove(slot)
        for task in bySlot[slot] ?? [] { retire(task, as: .remove) }
      }
    }
    var next = 1
    while kept.count < replicas {
      kept.insert(next)
      next += 1
    }
    let slots = kept.sorted().map { Slot($0, members: bySlot[$0] ?? []) }
    advanceRollout(of: slots)
    for slot in slots { fill(slot) }
  }

  /// Whether the service may have data. The tasks are checked too, including pending ones, because only they reveal the
  /// anonymous volumes that an image declares.
  private var mayHaveData: Bool {
    service.spec.task.mountsData
      || tasks.values.contains { $0.hasData || !$0.dataFindings.isEmpty }
  }

  /// The restart count of the slot's current tasks. Retired tasks are ignored.
  private func restarts(_ members: [ClusterTask]) -> Int {
    members.filter(\.isMeantToRun).map(\.status.attempt).max() ?? 0
  }

  /// Ranks a slot for scaling down, where the lowest goes first. 0: it has no live task. 1: its task is pending, or on
  /// a node that is down. 2: its task is starting, restarting or not ready. 3: its task is up.
  private func fitness(_ members: [ClusterTask]) -> Int {
    members.filter(\.isMeantToRun).map { task in
      // The last report of a node that is down is unreliable.
      if task.isPlaced, let node = task.nodeID, !nodes.isUp(node), !task.status.state.isTerminal { return 1 }
      return switch task.status.state {
      case .running: task.status.isUp ? 3 : 2
      case .assigned, .waiting, .preparing, .starting, .stopping: 2
      case .pending: 1
      case .complete, .failed, .rejected, .shutdown, .orphaned: 0
      }
    }.max() ?? 0
  }
}

extension TaskSpec {
  fileprivate var mountsData: Bool {
    pinsSlots || !writtenPaths.isEmpty || container.mounts.contains { $0.kind == .volume }
  }
}

extension ClusterTask {
  /// A cache counts too, because it also belongs to a slot's number.
  fileprivate var hasData: Bool { Ties(of: self, service: nil).holding(against: .drain).contains { $0.data != nil } }
}

import ClusterModel

extension ServicePlanner {
  /// Slots to tasks. A slot whose task is being replaced keeps its number; scaling down gives up the slots that run
  /// least well first, the highest numbers among equals; scaling up takes the lowest free numbers.
  mutating func planReplicated(_ replicas: Int) {
    for task in tasks.values where task.slot < 1 { retire(task, as: .remove) }
    let bySlot = Dictionary(grouping: tasks.values.filter { $0.slot > 0 }, by: \.slot)
    let owned = bySlot.filter { $0.value.contains { $0.desiredState != .remove } }
    var kept = Set(owned.keys)

    if kept.count > replicas {
      // Of two that run now, the one that crashed more often is the one to do without.
      let order = owned.map { slot, members in (fitness: fitness(members), restarts: restarts(members), slot: slot) }
        .sorted { ($0.fitness, -$0.restarts, -$0.slot) < ($1.fitness, -$1.restarts, -$1.slot) }
      // Data belongs to slot numbers, so with data the highest go.
      let hasData = service.spec.task.pinsSlots || !service.spec.task.namedVolumes.isEmpty
      for slot in (hasData ? kept.sorted(by: >) : order.map(\.slot)).prefix(kept.count - replicas) {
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

  /// Of what the slot has now: how its earlier tasks ended says nothing.
  private func restarts(_ members: [ClusterTask]) -> Int {
    members.filter(\.isMeantToRun).map(\.status.attempt).max() ?? 0
  }

  /// How much would be lost with the slot: nothing runs or it gave up, it has no place yet or its node is down, it is
  /// on its way, it runs.
  private func fitness(_ members: [ClusterTask]) -> Int {
    members.filter(\.isMeantToRun).map { task in
      // What a node said before it went down says little.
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

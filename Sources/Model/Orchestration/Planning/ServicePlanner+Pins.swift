import ClusterModel

// A slot whose data is on its node stays there, also when the node is down or drains.
extension ServicePlanner {
  /// The task's node. A drain does not concern a task with data, so for that it is active.
  func node(of task: ClusterTask) -> ClusterNode? {
    guard var node = task.nodeID.flatMap({ nodes[$0] }) else { return nil }
    if node.availability == .drain, task.staysDuringDrain || staying.contains(task.id) {
      node.availability = .active
      node.drainDeadline = nil
    }
    return node
  }

  /// When a service begins to pin its slots, they stay where they are. The scheduler pins new ones.
  mutating func pinSlots() {
    let placed = tasks.values.filter { $0.isMeantToRun && $0.slot > 0 && $0.isPlaced }
    guard service.spec.task.pinsSlots else {
      if !service.pins.isEmpty, !service.isRolling { service.pins = [:] }
      return
    }
    let settled = Set(placed.filter(\.spec.pinsSlots).map(\.slot))
    for task in placed.sorted(by: { Self.isNewer($1, $0) }) where !settled.contains(task.slot) {
      // Its successor could never start there. A volume that it still mounts holds it without a pin.
      let isExcluded = task.nodeID.flatMap { nodes[$0] }.map(rules.match) == false
      if isExcluded, task.spec.writableBinds.isEmpty, task.volumes.isEmpty || !service.spec.task.pin { continue }
      service.pins[task.slot] = task.nodeID
    }
  }
}

extension ClusterTask {
  /// Whether a task on another node would write to the same data.
  var writesSharedVolume: Bool {
    volumes.contains { $0.options.isShared && spec.container.mount(at: $0.target)?.readOnly != true }
  }
}

import ClusterModel

extension ServicePlanner {
  /// Plans one task on every eligible node. Each task is created with its node already set, but the scheduler still
  /// checks that the task fits on that node.
  mutating func planGlobal() {
    for task in tasks.values where task.slot != 0 { retire(task, as: .remove) }
    let byNode = Dictionary(grouping: tasks.values.filter { $0.slot == 0 }, by: \.nodeID)
    for (id, members) in byNode {
      guard let id, nodes[id] != nil else {
        for task in members { retire(task, as: .remove) }
        continue
      }
    }
    var slots: [Slot] = []
    // Old tasks on nodes that the new constraints exclude. They keep serving until the rollout ends or is promoted.
    var moving: [ClusterTask] = []
    for (id, node) in nodes.nodes.sorted(by: { $0.key < $1.key }) {
      let members = byNode[id] ?? []
      if !rules.allow(node) || lacksHardware(node, with: members) {
        let staying = members.filter { service.isRolling && !$0.isStandby && rules(of: $0).allow(node) }
        moving += staying
        for task in members where !staying.contains(task) { retire(task, as: .shutdown) }
      } else if node.state == .ready || members.contains(where: { $0.isMeantToRun }) {
        slots.append(Slot(0, on: id, members: members))
      }
    }
    // Old tasks are running, but no node can take a new task. Pause the rollout only if no node matches the
    // constraints; a matching node that is merely drained may be back soon.
    let isStranded = slots.isEmpty && moving.contains { $0.isMeantToRun }
    let noMatch = "no node matches its constraints"
    if isStranded, !nodes.nodes.values.contains(where: rules.match) { try? service.pauseRollout(because: noMatch) }
    if !slots.isEmpty, service.rollout?.message == noMatch { try? service.resumeRollout() }
    if !isStranded { advanceRollout(of: slots) }
    if !service.isRolling || service.rollout?.state == .promoted { for task in moving { retire(task, as: .shutdown) } }
    for slot in slots { fill(slot) }
  }

  private func lacksHardware(_ node: ClusterNode, with members: [ClusterTask]) -> Bool {
    let container = service.spec.task.container
    let hasAll = { (node: ClusterNode) in node.hasHardware(for: container) && node.skippedDevices(of: container).isEmpty
    }
    if hasAll(node) { return false }
    // Keep a placed task when its device is unplugged, so that the service reports the missing device.
    let isPlaced = members.contains { $0.isMeantToRun && $0.isPlaced && $0.revision == service.revision }
    if isPlaced, !node.lacksPlatform(of: container) || members.contains(where: \.hasRun) { return false }
    // If no node has the hardware, create the tasks anyway, so that their status names the missing hardware.
    let canRun = node.hasHardware(for: container)
    return nodes.nodes.values.contains { rules.match($0) && (canRun ? hasAll($0) : $0.hasHardware(for: container)) }
  }
}

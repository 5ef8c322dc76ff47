import ClusterModel

// A slot whose data is on its node stays there, even when that node is down or draining.
extension ServicePlanner {
  /// The task's node as the planner treats it. For a task with data, a draining node counts as active, because the task
  /// cannot move. For a task without data, a node that is shutting down counts as draining.
  func node(of task: ClusterTask) -> ClusterNode? {
    guard var node = task.nodeID.flatMap({ nodes[$0] }) else { return nil }
    if node.availability == .drain, hasData(task) {
      node.availability = .active
      node.drainDeadline = nil
    } else if node.isRebooting, node.state == .ready, node.availability == .active, leavesForReboot(task) {
      node.availability = .drain
      node.drainDeadline = node.orderedRestart?.deadline
    }
    return node
  }

  /// Whether the task must stay on its node. That is so if a replacement elsewhere would have to wait or would lack the
  /// task's data, or if the task waits for its node to reboot.
  func isHeldByData(_ task: ClusterTask) -> Bool {
    if task.isPinned { return true }
    guard let node = task.nodeID.flatMap({ nodes[$0] }) else { return false }
    return node.isReadyOrRebooting && hasData(task) || node.isRebooting && staysForReboot(task)
  }

  private func hasData(_ task: ClusterTask) -> Bool { task.staysDuringDrain || staying.contains(task.id) }

  private func leavesForReboot(_ task: ClusterTask) -> Bool {
    task.slot > 0 && task.run == nil && !service.appliedControl.isStopped && !hasData(task) && !staysForReboot(task)
      && hasAlternative(for: task)
  }

  /// Whether the task waits for its node's reboot to end. A replacement would be unreachable for clients that use the
  /// node's address, or would repeat the work of a container that must run only once.
  private func staysForReboot(_ task: ClusterTask) -> Bool {
    let isReachedAtNode = task.spec.network == .host || task.spec.ports.contains { !$0.isMesh }
    let runsOnce = service.spec.isSingleContainer && task.spec.restart.condition == .none
    return task.slot > 0 && (isReachedAtNode || runsOnce)
  }

  /// Pins the existing slots to their current nodes when a service begins to pin its slots. The scheduler pins new
  /// slots.
  mutating func pinSlots() {
    let placed = tasks.values.filter { $0.isMeantToRun && $0.slot > 0 && $0.isPlaced }
    guard service.spec.task.pinsSlots else {
      if !service.pins.isEmpty, !service.isRolling { service.pins = [:] }
      return
    }
    let recordsPaths = (try? FeatureLevel.dataRecords.require(ofManagersAmong: nodes.nodes.values)) != nil
    guard service.spec.task.needsPins || !recordsPaths else { return }
    let settled = Set(placed.filter(\.needsPin).map(\.slot))
    for task in placed.sorted(by: { Self.isNewer($1, $0) }) where !settled.contains(task.slot) {
      // If the new constraints exclude the task's node, a pin to that node keeps the replacement from starting. Pin
      // such a slot only to protect data: if the old task has a writable bind mount, or has volumes while the spec sets
      // `pin`. Without `pin`, any volume that the new spec still mounts already keeps the slot on its node.
      let isExcluded = task.nodeID.flatMap { nodes[$0] }.map(rules.match) == false
      if isExcluded, task.spec.writableBinds.isEmpty, task.volumes.isEmpty || !service.spec.task.pin { continue }
      service.pins[task.slot] = task.nodeID
    }
  }
}

extension ClusterTask {
  /// Whether the slot needs a stored pin. That includes slots whose paths have no records, which is the case while a
  /// 0.2.0 manager is in the cluster.
  var needsPin: Bool { slot > 0 && (spec.needsPins || spec.pinsSlots && paths.isEmpty) }

  /// Whether a task on another node would write to the same data.
  var writesSharedVolume: Bool {
    volumes.contains { $0.options.isShared && spec.container.mount(at: $0.target)?.readOnly != true }
  }
}

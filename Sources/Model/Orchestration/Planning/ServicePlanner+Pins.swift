import ClusterModel

// A slot whose data is on its node stays there, even when that node is down or draining.
extension ServicePlanner {
  /// The task's node, with its availability adjusted for this task. A draining node counts as active if the task has
  /// local data and so cannot move. A node that is about to reboot counts as draining if the task can move.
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

  /// Whether the task must stay on its node: either the task has data there, without which a replacement would wait or
  /// start empty, or the task is waiting for the node to reboot.
  func isHeldByData(_ task: ClusterTask) -> Bool {
    if task.withoutDisposableVolumes(of: service.spec).isPinned { return true }
    guard let node = task.nodeID.flatMap({ nodes[$0] }) else { return false }
    if staying.contains(task.id) { return true }
    return node.isReadyOrRebooting && hasData(task) || node.isRebooting && staysForReboot(task)
  }

  private func hasData(_ task: ClusterTask) -> Bool {
    task.withoutDisposableVolumes(of: service.spec).staysDuringDrain || staying.contains(task.id)
  }

  private func leavesForReboot(_ task: ClusterTask) -> Bool {
    task.slot > 0 && task.run == nil && !service.appliedControl.isStopped && !hasData(task) && !staysForReboot(task)
      && hasAlternative(for: task)
  }

  /// Whether the task waits out a reboot of its node instead of moving. True if clients reach the task by the node's
  /// address, or if the task must run only once.
  private func staysForReboot(_ task: ClusterTask) -> Bool {
    let isReachedAtNode = task.spec.network == .host || task.spec.ports.contains { !$0.isMesh }
    let runsOnce = service.spec.isSingleContainer && task.spec.restart.condition == .none
    return task.slot > 0 && (isReachedAtNode || runsOnce)
  }

  /// Ties the running replicas to their current nodes when a changed spec begins to require that. The scheduler does
  /// the same for new replicas.
  mutating func pinSlots() {
    let placed = tasks.values.filter { $0.isMeantToRun && $0.slot > 0 && $0.isPlaced }
    guard service.spec.task.pinsSlots else {
      if !service.pins.isEmpty, !service.isRolling { service.pins = [:] }
      return
    }
    guard service.spec.task.needsPins else { return }
    let settled = Set(placed.filter(\.needsPin).map(\.slot))
    for task in placed.sorted(by: { Self.isNewer($1, $0) }) where !settled.contains(task.slot) {
      // Pinning a slot to a node that the new constraints exclude would block the replacement task. Do so only to
      // protect data: when the old task has a writable bind mount, or has volumes and the spec sets `pin`. Volumes need
      // no pin otherwise, because a volume that the new spec still mounts keeps the slot on its node anyway.
      let isExcluded = task.nodeID.flatMap { nodes[$0] }.map(rules.match) == false
      if isExcluded, task.spec.writableBinds.isEmpty, task.volumes.isEmpty || !service.spec.task.pin { continue }
      service.pins[task.slot] = task.nodeID
    }
  }
}

extension ClusterTask {
  /// Whether the service must record this replica's node in `pins`.
  var needsPin: Bool { slot > 0 && spec.needsPins }

  /// Whether a task on another node would write to the same data.
  var writesSharedVolume: Bool {
    (volumes + paths).contains {
      ($0.options.isShared || $0.mount != nil) && spec.container.mount(at: $0.target)?.readOnly != true
    }
  }
}

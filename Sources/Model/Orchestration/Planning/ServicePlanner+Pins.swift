import ClusterModel

extension ServicePlanner {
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
}

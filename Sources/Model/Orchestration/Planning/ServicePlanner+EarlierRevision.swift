import ClusterModel

// The slots that stay on an earlier revision, or return to it, whatever turn the rollout has given them.
extension ServicePlanner {
  /// The slot's only task, if it has an earlier revision and nothing could replace it: its node is outdated, or is down
  /// while the task must not run twice.
  func pausedTask(of slot: Slot) -> ClusterTask? {
    guard nodes.hasOutdatedOrDownNode, case let wanted = current(slot), wanted.count == 1, let task = wanted.first,
      task.revision != service.revision, task.isPlaced, !task.status.state.isTerminal
    else { return nil }
    if nodes.isPaused(task.nodeID) || mayRunUnseen(task) { return task }
    guard task.nodeID.flatMap({ nodes[$0] })?.isOutdated == true else { return nil }
    // The node is down. A replacement that waited for it would never start, and the task would stop when it returns.
    var next = task
    next.spec = service.spec.task
    return isTied(task) || !hasAlternative(for: next) ? task : nil
  }

  /// The task that served before a failed update, if that update is paused and the slot has to leave a node. The slot
  /// then gives up its failing task, and returns to that task's revision. A slot with data does not leave, so an
  /// earlier revision never starts on data that the failing one has changed. Nor does a script run an old revision.
  func servedTask(of slot: Slot, _ rollout: Rollout) -> ClusterTask? {
    guard rollout.state == .paused, rollout.isPausedByFailure, rollout.kind == .update, !rollout.isBlueGreen,
      slot.key.node == nil, !service.isScript
    else { return nil }
    let members = members(of: slot).filter { $0.desiredState != .remove }
    guard let failing = members.last(where: { $0.revision == rollout.to }), failing.provenAt == nil,
      let served = members.last(where: { $0.revision != rollout.to && !$0.isStandby })
    else { return nil }
    // The mark stays after the lost task has been replaced.
    if failing.supersededBy == served.revision { return served }
    // The node was lost before the update paused.
    if served.status.state == .orphaned, !ties(of: failing).hold(against: .drain) { return served }
    return members.contains { $0.isMeantToRun && $0.isPlaced && hasToMove($0) } ? served : nil
  }

  private func hasToMove(_ task: ClusterTask) -> Bool {
    guard let node = node(of: task) else { return false }
    return node.state == .down ? canMove(task) : node.availability == .drain && hasAlternative(for: task)
  }
}

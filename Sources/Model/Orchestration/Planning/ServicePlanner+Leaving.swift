import ClusterModel

/// Start-first replacement: where possible, an old task keeps running until its replacement is up. This applies when a
/// node is draining or down, and when a rollout replaces a task.
extension ServicePlanner {
  /// Whether the task may keep running until its replacement is up.
  func mayStayForNow(_ task: ClusterTask, _ template: Template, beside others: [ClusterTask]) -> Bool {
    guard task.status.isUp || isFallback(task), let node = node(of: task), rules(of: task).match(node) else {
      return false
    }
    let isDraining = node.availability == .drain
    if hasToGo(task) { return false }
    // The task may still be running. Keep it, in case its node comes back before the replacement is up.
    if node.state == .down {
      // The replacement may have changed the data under it by now.
      let hasRival = others.contains { $0.id != task.id && $0.status.state >= .starting && Self.isNewer($0, task) }
      if task.writesSharedVolume, hasRival { return false }
      if task.revision == template.number { return task.slot > 0 && !service.isRolling }
      return task.slot > 0 && (isFallback(task) || awaitsSite(of: node))
    }
    return task.revision == template.number
      ? isDraining && task.slot > 0 && !task.writesSharedVolume && !mustRunAlone(task)
      : isReplacedLast(by: template, others)
  }

  /// Whether only nodes that are down, such as this one, may run the current revision. The update then waits for their
  /// return, and keeps its order.
  private func awaitsSite(of node: ClusterNode) -> Bool {
    service.isRolling && rules.allow(node)
      && !nodes.nodes.values.contains { $0.state == .ready && !$0.isOutdated && rules.allow($0) }
  }

  /// Whether the task is the version that worked, beside a replacement that has failed. It stays while its container
  /// restarts, as after a reboot, because otherwise only the failing version would be left.
  private func isFallback(_ task: ClusterTask) -> Bool {
    guard let rollout = service.rollout, rollout.state == .paused, rollout.isPausedByFailure else { return false }
    return task.revision != rollout.to && task.isPlaced && !task.status.state.isTerminal
  }

  /// Whether the task must stop now, because its node is draining and the drain has no deadline or is past it.
  func hasToGo(_ task: ClusterTask) -> Bool {
    guard let node = node(of: task), node.availability == .drain else { return false }
    return node.drainDeadline.map { $0 <= now } ?? true
  }

  /// Whether the task is up and will stay up. False if the task's node is down, even if the task was last reported as
  /// running, or if a drain is about to stop the task.
  func isUp(_ task: ClusterTask) -> Bool {
    guard task.status.isUp, let node = node(of: task), node.state == .ready else { return false }
    return node.availability == .active || (task.slot > 0 && node.drainDeadline.map { $0 > now } ?? false)
  }

  /// Whether `successor` has taken over, so that `task` may stop. A successor of a different revision also counts if it
  /// has completed successfully, because the slot then has nothing left to serve.
  private func isSettled(_ successor: ClusterTask, after task: ClusterTask) -> Bool {
    if successor.revision != task.revision, tasks[successor.id]?.provenAt == nil { return false }
    // After a blue-green promotion, wait for the worker to confirm that the successor receives traffic.
    let isThere = isUp(successor) && successor.status.isStandby == successor.isStandby
    return isThere || (successor.status.state == .complete && successor.revision != task.revision)
  }

  /// Stops the task if its successor has taken over. Otherwise schedules a wake-up for the drain's deadline, if any.
  mutating func leave(_ task: ClusterTask, to successor: ClusterTask?) {
    if let successor, isSettled(successor, after: task) { return retire(task, as: .shutdown) }
    guard let deadline = node(of: task)?.drainDeadline else { return }
    wakeAt = min(wakeAt ?? deadline, deadline)
  }
}

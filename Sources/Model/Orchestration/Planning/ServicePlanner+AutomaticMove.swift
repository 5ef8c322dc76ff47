import ClusterModel

// Nobody has asked for an automatic rebalance, so its failure must leave nothing for a person to resume.
extension ServicePlanner {
  /// How long the new task may take to come up.
  private static let startLimit = Duration.seconds(600)

  /// Ends the rebalance if its new task has failed or does not start. The old task stays if it still runs. Otherwise
  /// the slot's next task avoids the node that was tried.
  /// - Returns: whether the rebalance has ended.
  mutating func endsAutomaticMove(in slots: [Slot]) -> Bool {
    guard let rollout = service.rollout, rollout.state == .running else { return false }
    let wanted = slots.flatMap(current)
    let new = wanted.filter {
      $0.revision == rollout.to && $0.meta.createdAt >= rollout.startedAt && $0.provenAt == nil
    }
    let deadline = rollout.startedAt + Self.startLimit
    if deadline > now { wakeAt = min(wakeAt ?? deadline, deadline) }
    let isLate = { [now] (task: ClusterTask) in deadline <= now && !task.status.isUp }
    let failed = wanted.first { rollout.failedTasks.contains($0.id) } ?? new.first(where: isLate)
    guard let failed else { return false }
    if new.contains(failed) { leaveFailingNode(failed) }
    for task in wanted where task.revision != rollout.to { tasks[task.id]?.revision = rollout.to }
    service.rollout?.state = .completed
    service.rollout?.endedAt = now
    service.rollout?.message = "the move was given up; \(failed.displayName) failed: \(failed.failureText)"
    return true
  }
}

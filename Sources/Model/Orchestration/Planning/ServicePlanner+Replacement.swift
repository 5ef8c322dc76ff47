import ClusterModel

extension ServicePlanner {
  enum Verdict: Equatable {
    case keep
    /// Replace the task, not before `due`.
    case replace(due: Timestamp)
  }

  static let firstDelay: Duration = .seconds(1)
  static let longestDelay: Duration = .seconds(60)
  /// An engine may just be starting again.
  static let engineGrace: Duration = .seconds(30)
  /// Replacements further apart than this are not one series.
  static let seriesGap: Duration = .seconds(180)

  /// Whether a task that is meant to run can stay. The worker restarts containers by itself, so a manager replaces a
  /// task only when it is of another revision than its slot has come to, when its worker cannot run it, or when it may
  /// not be (or is no longer) where it is.
  func verdict(on task: ClusterTask, _ template: Template, history: [ClusterTask]) -> Verdict {
    if task.revision != template.number {
      // Of a global service it has nowhere else to be, and may well serve: its worker stops it when the node is back,
      // before the next one starts.
      let isAway = task.slot == 0 && task.isPlaced && task.nodeID.map { nodes[$0]?.state == .down } ?? false
      return isAway ? .keep : .replace(due: now)
    }
    if isTriedAgain(task) || runsAnotherImage(task) { return .replace(due: now) }
    if task.hasGivenUp { return .keep }
    switch task.status.state {
    case .rejected, .shutdown: return .replace(due: earliestReplacement(of: task, history: history))
    case .orphaned: return .replace(due: now)
    default: break
    }
    // One that waits for a place is where it has to be.
    guard let id = task.nodeID, task.isPlaced else { return .keep }
    let rules = rules(of: task)
    guard let node = node(of: task), rules.allow(node) else { return .replace(due: now) }
    if task.isPinned || service.appliedControl.isStopped { return .keep }
    // With nowhere else to go, the task waits for its node: the container may well be running, and would have to be
    // stopped then.
    if node.state == .down, task.slot > 0, hasAlternative(to: id, rules) { return .replace(due: now) }
    // The node is stored when its engine's state changes.
    if isStuck(task), task.slot > 0, hasAlternative(to: id, rules) {
      return .replace(due: node.meta.updatedAt + Self.engineGrace)
    }
    return .keep
  }

  /// Whether it has no process, and gets none for now: the engine of its node does not answer. Nor does its worker say
  /// then that it has stopped.
  func isStuck(_ task: ClusterTask) -> Bool {
    guard let node = task.nodeID.flatMap({ nodes[$0] }), node.state == .ready, !node.runtimeProblem.isEmpty else {
      return false
    }
    return task.isPlaced && task.status.state < .starting
  }

  /// Whether there is any sense in another task for the slot: one on a node that is down waits for it when it could be
  /// nowhere else.
  func canMove(_ task: ClusterTask) -> Bool {
    guard let node = task.nodeID, !nodes.isUp(node) else { return true }
    return !task.isPinned && hasAlternative(to: node, rules(of: task))
  }

  private func hasAlternative(to id: NodeID, _ rules: PlacementRules) -> Bool {
    nodes.nodes.values.contains { $0.id != id && $0.state == .ready && $0.runtimeProblem.isEmpty && rules.allow($0) }
  }

  /// Each task of a series of rejected ones waits twice as long as the one before, 1 s to 60 s, so that a slot nobody
  /// can run does not spin. The series is read from the times in the history: nothing has to be remembered elsewhere.
  private func earliestReplacement(of task: ClusterTask, history: [ClusterTask]) -> Timestamp {
    // Nobody can say how long ago that was: the clock has been set back since.
    if task.meta.createdAt > now { return now }
    let earlier = history.filter { $0.id != task.id && $0.meta.createdAt <= task.meta.createdAt }.sorted(
      by: Self.isNewer
    ).first
    guard let earlier, earlier.status.state == .rejected, earlier.revision == task.revision else {
      return task.meta.createdAt + Self.firstDelay
    }
    let gap = task.meta.createdAt - earlier.meta.createdAt
    if gap > Self.seriesGap { return task.meta.createdAt + Self.firstDelay }
    return task.meta.createdAt + min(max(gap * 2, Self.firstDelay), Self.longestDelay)
  }
}

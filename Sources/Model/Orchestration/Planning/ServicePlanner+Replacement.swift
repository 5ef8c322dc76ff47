import ClusterModel

extension ServicePlanner {
  enum Verdict: Equatable {
    case keep
    /// Replace the task, not before `due`.
    case replace(due: Timestamp)
  }

  static let firstDelay: Duration = .seconds(1)
  static let longestDelay: Duration = .seconds(60)
  /// How long a task waits for its node's container runtime or a device, which may be starting, before it is moved.
  static let engineGrace: Duration = .seconds(30)
  /// The backoff for replacing a rejected task resets if the slot's last two tasks were created more than this apart.
  static let seriesGap: Duration = .seconds(180)

  /// Decides whether a task that is meant to run is kept or replaced. The worker restarts containers by itself, so a
  /// manager replaces a task in only three cases: the task has the wrong revision for its slot, its worker cannot run
  /// it, or its node is lost or no longer allowed.
  func verdict(on task: ClusterTask, _ template: Template, history: [ClusterTask]) -> Verdict {
    if mayRunUnseen(task) { return .keep }
    if task.revision != template.number {
      // Keep a global service's outdated task while its node is down, because the task cannot move and may still be
      // serving. When the node returns, the worker stops the task before starting the replacement.
      let isAway = task.slot == 0 && task.isPlaced && task.nodeID.map { nodes[$0]?.state == .down } ?? false
      return isAway ? .keep : .replace(due: now)
    }
    if isTriedAgain(task) || runsAnotherImage(task), !nodes.isPaused(task.nodeID) { return .replace(due: now) }
    if task.hasGivenUp { return .keep }
    switch task.status.state {
    case .rejected, .shutdown: return .replace(due: earliestReplacement(of: task, history: history))
    case .orphaned: return .replace(due: now)
    default: break
    }
    // A pending task is left to the scheduler.
    guard task.nodeID != nil, task.isPlaced else { return .keep }
    let rules = rules(of: task)
    guard let node = node(of: task), rules.allow(node) else { return .replace(due: now) }
    // The image does not support this node's platform, which the leader did not know when it placed the task.
    if node.lacksPlatform(of: task.spec.container), !task.hasRun, !ties(of: task).hold(against: .loss) {
      return .replace(due: now)
    }
    if isTied(task) || service.appliedControl.isStopped { return .keep }
    // Replace a task on a down node only if another node is eligible. The container may still be running, and retiring
    // the task would stop it with nothing to take its place.
    if node.state == .down, task.slot > 0, hasAlternative(for: task) { return .replace(due: now) }
    // A runtime failure or a lost device updates the node's record, so `updatedAt` is when the problem began.
    let hasLostDevice = task.status.state < .running && !node.hasHardware(for: task.spec.container)
    if isStuck(task) || hasLostDevice, task.slot > 0, hasAlternative(for: task) {
      return .replace(due: node.meta.updatedAt + Self.engineGrace)
    }
    return .keep
  }

  /// Whether the task crashes on its node alone, and its slot has not tried another node with this revision.
  func triesAnotherNode(_ task: ClusterTask, history: [ClusterTask]) -> Bool {
    guard isMovable, task.hasCrashedRepeatedly, task.nodeID.map(nodes.isUp) == true, hasAlternative(for: task),
      !ties(of: task).hold(against: .rebalance)
    else { return false }
    let failsElsewhere = tasks.values.contains {
      $0.isMeantToRun && $0.nodeID != task.nodeID && $0.crashes.map { now - $0.lastAt < Self.seriesGap } == true
    }
    return !failsElsewhere && !history.contains { $0.hasFailedOnNode && $0.revision == task.revision }
  }

  mutating func leaveFailingNode(_ task: ClusterTask) {
    tasks[task.id]?.hasFailedOnNode = true
    retire(task, as: .shutdown)
  }

  /// Whether the task is not running and cannot start, because its node's container runtime does not respond. The
  /// worker cannot confirm that such a task has stopped, so callers should not wait for that confirmation.
  func isStuck(_ task: ClusterTask) -> Bool {
    guard let node = task.nodeID.flatMap({ nodes[$0] }), node.state == .ready, !node.runtimeProblem.isEmpty else {
      return false
    }
    return task.isPlaced && task.status.state < .starting
  }

  /// Whether creating a replacement for the task makes sense. False if the task's node is down and the task cannot run
  /// on any other node, or must not while it may still be running.
  func canMove(_ task: ClusterTask) -> Bool {
    guard let node = task.nodeID, !nodes.isUp(node) else { return true }
    return !isTied(task) && !mayRunUnseen(task) && hasAlternative(for: task)
  }

  /// The earliest time at which to replace a rejected task. The delay doubles with each rejection, from 1 s to 60 s, so
  /// that a slot which no node can run does not spin. The previous delay is derived from the creation times in the
  /// slot's history, so no other state is needed.
  private func earliestReplacement(of task: ClusterTask, history: [ClusterTask]) -> Timestamp {
    // The clock has been set back since the task was created, so its age is unknown.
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

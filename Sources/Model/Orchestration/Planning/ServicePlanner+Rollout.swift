import ClusterModel

/// Rolling and canary updates: moves a service's slots to its current revision, a few at a time.
///
/// 1. A slot keeps its old revision until the rollout selects it (its turn). If the rollout pauses or the slot's node
///    is lost before the new task is created, the slot has to be selected again.
/// 2. A new task is proven if it is still up after the policy's `monitor` time. A task that fails or is not ready in
///    time counts as one failure. If the failures exceed `maxFailureRatio`, the policy's `failureAction` applies.
/// 3. A slot is done when its new task is proven and its old task has stopped, or when its failure is tolerated.
/// 4. At most `parallelism` slots are replaced at a time, with `delay` between them. Slots that are down go first.
/// 5. A canary waits for promotion once its share of the slots is done. The rollout completes when all slots are done.
/// 6. Some slots keep or regain an earlier revision: see ServicePlanner+EarlierRevision.swift.
///
/// The planner keeps no state, so any leader can take the next step. It derives each slot's progress from the slot's
/// tasks and the service's `Rollout`.
extension ServicePlanner {
  /// A slot of a replicated service, or a global service's tasks on one node.
  struct Slot {
    struct Key: Hashable {
      var number: Int
      var node: NodeID?
    }

    let key: Key
    /// The slot's tasks, oldest first.
    let members: [ClusterTask]

    init(_ number: Int, on node: NodeID? = nil, members: [ClusterTask]) {
      self.init(Key(number: number, node: node), of: members)
    }

    init(_ key: Key, of members: [ClusterTask]) {
      self.key = key
      self.members = members.sorted { ServicePlanner.isNewer($1, $0) }
    }
  }

  /// The revision and spec from which a slot's next task is created.
  struct Template {
    let number: UInt64
    let spec: TaskSpec
  }

  private enum Progress: Equatable {
    case waiting(isUp: Bool)
    case underWay
    case done
  }

  /// Whether the old task keeps running until the new task has passed monitoring. True if the update order is
  /// start-first, or if the new task was already created before the order changed to stop-first.
  func isReplacedLast(by template: Template, _ others: [ClusterTask]) -> Bool {
    guard service.isRolling else { return false }
    return isStartFirst(replacing: others)
      || others.contains { $0.isMeantToRun && $0.revision == template.number && !isLeavingNode($0) }
  }

  func isStartFirst(replacing tasks: [ClusterTask]) -> Bool {
    // A rebalance uses start-first, because Compose's usual stop-first order would interrupt the service. The overlap
    // is safe, since only tasks without data are rebalanced.
    if service.rollout?.isRebalance == true, service.spec.isSingleContainer { return true }
    let anonymous = tasks.lazy.compactMap(\.status.anonymousVolumes.first).first
    return service.spec.order(
      of: service.rolloutPolicy, replacing: tasks.map(\.spec), anonymousVolume: anonymous, isScript: service.isScript
    ).order == .startFirst
  }

  private func isLeavingNode(_ task: ClusterTask) -> Bool { node(of: task)?.availability == .drain }

  /// The revision and spec that the slot should run now. A slot keeps the old revision until the rollout selects it.
  /// From then on, all of the slot's tasks get the new revision, including later replacements.
  func template(for slot: Slot) -> Template {
    if let task = pausedTask(of: slot) { return template(of: task) }
    guard service.isRolling, let rollout = service.rollout, !turn.contains(slot.key) else { return newTemplate }
    if let task = servedTask(of: slot, rollout) { return template(of: task) }
    // Tasks that a scale-down removed no longer belong to the slot.
    let members = members(of: slot).filter { $0.desiredState != .remove }.sorted(by: Self.isRetiredLater)
    let wanted = members.filter(\.isMeantToRun)
    if wanted.contains(where: { $0.revision == rollout.to }) { return newTemplate }
    // An idle blue-green task never served, so it does not determine the slot's revision.
    let ended = members.filter { !$0.isMeantToRun && !$0.isStandby }
    if wanted.isEmpty, let last = ended.first, isTaken(last, by: rollout) { return newTemplate }
    // If an earlier rollout left two tasks in the slot, the task that is up determines the revision.
    let stays = wanted.first { isUp($0) && !isLeavingNode($0) }
    // With stop-first order, a slot whose old task is up stays on the old revision until the rollout selects it. An
    // ended new task, left from when the order was start-first, does not change that.
    if let stays, !isStartFirst(replacing: wanted) { return template(of: stays) }
    // If this rollout has already created a task in the slot, the slot stays on the new revision.
    if members.contains(where: { $0.revision == rollout.to && $0.meta.createdAt >= rollout.startedAt }) {
      return newTemplate
    }
    // If no task is meant to run, the most recently retired task determines the revision.
    let last = stays ?? wanted.first(where: isUp) ?? wanted.first ?? ended.first
    if let last { return template(of: last) }
    // A slot added during a rollout starts on the old revision, because the new revision is untested. A rebalance or a
    // rollback moves to a revision that is known to work, so there the slot starts on the target revision.
    if rollout.isRebalance || rollout.kind == .rollback && !isHeld { return newTemplate }
    return service.template(of: rollout.from).map { Template(number: rollout.from, spec: $0) } ?? newTemplate
  }

  /// The service's template for the task's revision. Falls back to the task's own spec if the service no longer has
  /// that revision. The template is preferred, because the task's spec may mount a directory that has since moved.
  private func template(of task: ClusterTask) -> Template {
    Template(number: task.revision, spec: service.template(of: task.revision) ?? task.spec)
  }

  /// Whether this rollout stopped the task in order to update its slot, and that update should go on. False if the
  /// rollout is no longer running, or if the task's node was lost, because the rollout then selected another slot.
  private func isTaken(_ task: ClusterTask, by rollout: Rollout) -> Bool {
    guard rollout.state == .running, task.supersededBy == rollout.to, let retiredAt = task.retiredAt else {
      return false
    }
    return retiredAt >= rollout.startedAt && task.status.state != .orphaned
  }

  var newTemplate: Template { Template(number: service.revision, spec: service.spec.task) }

  /// Takes one step of the rollout. Records which new tasks have succeeded or failed. Then pauses, rolls back or
  /// completes the rollout, waits for a promotion, or puts the next slots to update into `turn`.
  mutating func advanceRollout(of slots: [Slot]) {
    // A blocked rollout with no slots must not complete, or a slot added later would start on the new revision.
    guard service.isRolling, !(isHeld && slots.isEmpty) else { return }
    for slot in slots { prove(slot) }
    let revision = service.revision
    if service.rollout?.state == .running { countFailures(in: slots) }
    if service.rollout?.isAutomatic == true, endsAutomaticMove(in: slots) { return }
    if let rollout = blueGreen { return advance(rollout, of: slots) }
    // If a failure has just started a rollback, stop here: the old constraints may select different nodes than `slots`.
    guard let rollout = service.rollout, rollout.state == .running, service.revision == revision else { return }
    for slot in slots { withdraw(slot) }
    let share = rollout.share(of: slots.count)
    // A global service's rollout skips nodes that are down, and updates them when they return. It waits for them only
    // during a canary, if a node went down while being updated (perhaps because of the new task), or if all nodes are
    // down, which leaves the revision untested.
    let present = share == nil ? slots.filter { !isAway($0) || isUnjudged($0, rollout) } : slots
    let counted = present.isEmpty ? slots : present
    let progress = counted.map { self.progress(of: $0, rollout) }
    let begun = progress.count { $0 == .done || $0 == .underWay }
    if progress.allSatisfy({ $0 == .done }) {
      complete()
    } else if let share, begun >= share {
      stage(rollout, progress.count { $0 == .done }, of: slots.count, share: share)
    } else {
      let most = share.map { $0 - begun } ?? slots.count
      begin(zip(counted, progress), atOnce: service.rolloutPolicy.slotsAtOnce(of: slots.count), most: most)
    }
  }

  /// Cancels a start-first replacement that is still pending after the update order has changed to stop-first.
  /// Otherwise the old and the new task would wait for each other. The rollout selects the slot again later.
  private mutating func withdraw(_ slot: Slot) {
    let wanted = current(slot)
    let new = wanted.filter { $0.revision == service.revision }
    if new.isEmpty || new.contains(where: \.isPlaced) { return }
    let isServed = wanted.contains {
      $0.revision != service.revision && isUp($0) && !$0.isStandby && !isLeavingNode($0)
    }
    if isServed, !isStartFirst(replacing: wanted) { for task in new { retire(task, as: .shutdown) } }
  }

  /// Marks a canary rollout as ready for promotion once `share` slots have been updated.
  private mutating func stage(_ rollout: Rollout, _ done: Int, of total: Int, share: Int) {
    if done < share { return }
    service.rollout?.state = .staged
    service.rollout?.message = "\(done) of \(counted(total, "task")) run revision \(rollout.to)"
  }

  mutating func complete() {
    // If this plan retires an old task (its slot or node is being removed), complete the rollout in a later plan.
    // Should that retirement not get stored, the old task could survive with no rollout left to replace it gracefully.
    let isLettingGo = before.values.contains {
      $0.isMeantToRun && $0.revision != service.revision && tasks[$0.id]?.desiredState != .running
    }
    if isLettingGo { return }
    if service.rollout?.isAutomatic == true { service.rollout?.message = "" }
    service.rollout?.state = .completed
    service.rollout?.endedAt = now
  }

  func members(of slot: Slot) -> [ClusterTask] { slot.members.compactMap { tasks[$0.id] } }
  func current(_ slot: Slot) -> [ClusterTask] { members(of: slot).filter(\.isMeantToRun) }

  /// Sets `provenAt` on the slot's new tasks that have completed, or are up after running for the monitor time.
  private mutating func prove(_ slot: Slot) {
    for var task in current(slot) where task.revision == service.revision && task.provenAt == nil {
      switch task.status.state {
      case .complete: break
      case .running:
        let due = task.ranFrom + service.rolloutPolicy.monitor
        guard due <= now else {
          wakeAt = min(wakeAt ?? due, due)
          continue
        }
        guard isUp(task), !task.awaitsPostStart, task.status.isStandby == task.isStandby else { continue }
      default: continue
      }
      task.provenAt = now
      tasks[task.id] = task
    }
  }

  private mutating func countFailures(in slots: [Slot]) {
    var last: ClusterTask?
    for task in slots.flatMap(current)
    where task.revision == service.revision && task.provenAt == nil && (task.hasFailed || isLate(task)) {
      if service.rollout?.failedTasks.contains(task.id) == true { continue }
      if mayRunElsewhere(task) { continue }
      service.rollout?.failedTasks.append(task.id)
      service.rollout?.failures += 1
      last = task
    }
    let policy = service.rolloutPolicy
    // Attach the failed task's log lines last, because `failRollout` may replace the rollout with a rollback.
    defer { if let last { service.rollout?.lastLines = last.lastLines } }
    if service.rollout?.isAutomatic == true { return }
    guard let last, let rollout = service.rollout,
      Double(rollout.failures) > policy.maxFailureRatio * Double(slots.count)
    else { return }
    if policy.failureAction != .proceed { failRollout(because: "\(last.displayName) failed: \(last.failureText)") }
  }

  /// Rolls back if the policy says so, and pauses otherwise.
  mutating func failRollout(because reason: String) {
    var message = reason
    let rollsBack = service.rolloutPolicy.failureAction == .rollback
    if let rollout = service.rollout, rollout.kind == .update, !rollout.isRebalance, rollsBack {
      do {
        try service.rollBack(to: rollout.from, because: reason, at: now)
        service.rollout?.isRolledBackByFailure = true
        return
      } catch {
        // The revision to roll back to is no longer kept, so the rollout pauses instead.
        message += "; \(error.message)"
      }
    }
    service.rollout?.state = .paused
    service.rollout?.message = message
    service.rollout?.isPausedByFailure = true
  }

  /// Whether to replace a task that failed before the user resumed the rollout and is still not up. The replacement
  /// gets a fresh monitoring period. A global service's task is replaced only while its node is up.
  func isTriedAgain(_ task: ClusterTask) -> Bool {
    guard service.isRolling, let rollout = service.rollout, rollout.state == .running, task.provenAt == nil,
      !task.status.isUp
    else { return false }
    return rollout.failedTasks.dropLast(rollout.failures).contains(task.id)
      && (task.slot > 0 || task.nodeID.map(nodes.isUp) == true)
  }

  /// Whether the task was rejected because its image does not support the node's platform, and an eligible node has
  /// another platform that has not been tried yet.
  private func mayRunElsewhere(_ task: ClusterTask) -> Bool {
    guard task.status.state == .rejected, task.slot > 0, !isTied(task) else { return false }
    let refusing = tasks.values.filter { $0.status.state == .rejected && $0.revision == task.revision }
    let refused = Set(refusing.compactMap { $0.nodeID.flatMap { nodes[$0] }.map(NodePlatform.init) })
    let rules = rules(of: task)
    return nodes.nodes.values.contains { $0.state == .ready && rules.allow($0) && !refused.contains(NodePlatform($0)) }
  }

  /// Whether the task has used up its time to become ready, and is still not ready.
  private mutating func isLate(_ task: ClusterTask) -> Bool {
    guard task.status.state == .running, !task.status.isUp, task.nodeID.map(nodes.isUp) == true else { return false }
    if let patience = service.rollout?.patience, case let due = task.ranFrom + patience, due > now {
      wakeAt = min(wakeAt ?? due, due)
      return false
    }
    if service.spec.stack != nil, task.imageCheck != nil || task.spec.liveness?.waitsForFirstSuccess == true {
      // A Compose health check has its own timings, so the task is late only once it is unhealthy. Even then, do not
      // pause the rollout if no old task is left to protect: the new task may be a database that is importing data.
      let hasFallback = tasks.values.contains { $0.isMeantToRun && $0.revision != task.revision }
      let wouldPause = service.rolloutPolicy.failureAction == .pause && service.rollout?.isAutomatic != true
      return task.status.health?.state == .unhealthy && (hasFallback || !wouldPause)
    }
    // A running task with no readiness check is unready only when it has just exited. Wait for the next status report.
    guard let check = task.readinessCheck else { return false }
    let due = task.ranFrom + max(service.rolloutPolicy.monitor, check.patience)
    if due > now { wakeAt = min(wakeAt ?? due, due) }
    return due <= now
  }

  private func progress(of slot: Slot, _ rollout: Rollout) -> Progress {
    let wanted = current(slot)
    // There can be two new tasks while one of them moves off its node.
    let new = wanted.filter { $0.revision == rollout.to }
    // The slot's update has begun, but the new task is not created until the old task has stopped.
    if wanted.isEmpty || (new.isEmpty && !isAway(slot)), template(for: slot).number == rollout.to { return .underWay }
    // An idle task of an earlier blue-green rollout gets no traffic and is about to stop, so it does not count as up.
    if new.isEmpty { return .waiting(isUp: wanted.contains { isUp($0) && !$0.isStandby && $0.status.isServing }) }
    // A tolerated failure must not block the other slots.
    if new.contains(where: { rollout.toleratedTasks.contains($0.id) }) { return .done }
    // Wait for the old task to stop, because the next slot's new task may need the CPU, memory or ports that it holds.
    let isAlone = members(of: slot).allSatisfy {
      $0.revision == rollout.to || $0.status.state.isTerminal || isStuck($0)
    }
    return new.contains { $0.provenAt != nil } && isAlone ? .done : .underWay
  }

  /// Whether the slot is being updated and the outcome is still unknown. False if the slot's task has already been
  /// counted as failed, so that the slot does not block a resumed rollout.
  private func isUnjudged(_ slot: Slot, _ rollout: Rollout) -> Bool {
    progress(of: slot, rollout) == .underWay && !current(slot).contains { rollout.failedTasks.contains($0.id) }
  }

  /// Whether the slot belongs to a global service, on a node that is down.
  private func isAway(_ slot: Slot) -> Bool { slot.key.node.map { !nodes.isUp($0) } ?? false }

  /// Whether no node can run the slot: the slot is a global service's on a down node, or all its tasks are pending (not
  /// counting tasks on down nodes). Such a slot is updated last, because its new task would probably stay pending too
  /// and block the rollout.
  /// Returns false for a pending slot whose previous task was stopped by a rollout, so that this outage is fixed first.
  private func isWithoutPlace(_ slot: Slot) -> Bool {
    if isAway(slot) { return true }
    let wanted = current(slot).filter { $0.nodeID.map(nodes.isUp) ?? true }
    let last = members(of: slot).filter { !$0.isMeantToRun }.min(by: Self.isRetiredLater)
    return !wanted.isEmpty && wanted.allSatisfy { $0.status.state == .pending } && (last?.supersededBy ?? 0) == 0
  }

  /// Selects the next slots to update, respecting the policy's parallelism and delay.
  /// - Parameter most: the maximum number of slots to select. A canary passes the number that it may still update.
  private mutating func begin(_ slots: some Sequence<(Slot, Progress)>, atOnce: Int, most: Int) {
    let room = min(atOnce - slots.filter { $0.1 == .underWay }.count, most)
    if room <= 0 || isHeld { return }
    let policy = service.rolloutPolicy
    let lastProof = tasks.values.filter { $0.isMeantToRun && $0.revision == service.revision }.compactMap(\.provenAt)
      .max()
    if policy.delay > .zero, let lastProof, let rollout = service.rollout, lastProof >= rollout.startedAt,
      lastProof + policy.delay > now
    {
      let due = lastProof + policy.delay
      wakeAt = min(wakeAt ?? due, due)
      return
    }
    // Slots that are not serving go first, because replacing them loses nothing.
    let waiting = slots.filter { if case .waiting = $0.1 { pausedTask(of: $0.0) == nil } else { false } }
    let down = waiting.filter { $0.1 == .waiting(isUp: false) && !isWithoutPlace($0.0) }
    let up = waiting.filter { $0.1 == .waiting(isUp: true) }
    let next = (down + up + waiting.filter { isWithoutPlace($0.0) }).prefix(room).map(\.0)
    turn = Set(slotsWithImage(among: next).map(\.key))
  }
}

extension HealthCheck {
  /// How long a container may take to become ready. The first probe usually comes too early, so this allows for a
  /// second probe and its answer.
  fileprivate var patience: Duration { startPeriod + startInterval * 2 }
}

extension ClusterTask {
  /// Whether the container has exited or could not be started, and neither its machine nor the runtime is at fault.
  fileprivate var hasFailed: Bool {
    switch status.state {
    case .failed, .rejected: true
    case .running where !status.postStartFailure.isEmpty: true
    case _ where spec.followsCompose: keepsFailing
    default: status.attempt > 0 && status.lastExit?.isOwnFault == true
    }
  }

  /// Why the task failed, for display.
  var failureText: String {
    if !status.postStartFailure.isEmpty { return status.postStartFailure }
    if let health = status.health, status.state == .running, !health.isReady {
      return health.output.isEmpty ? "not ready in time" : "not ready in time: \(health.output)"
    }
    if !status.message.isEmpty { return status.message.withoutFullStop }
    return status.lastExit?.reason ?? "\(status.state)"
  }
}

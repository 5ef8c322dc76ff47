import ClusterModel

/// Brings the slots of a service to its revision, a few at a time, by what the tasks' reports say.
///
/// It remembers nothing: how far a slot is follows from its tasks, and what does not is in the service's `Rollout`. So
/// it does not matter which manager takes the next step.
extension ServicePlanner {
  /// A slot, or one node's share of a global service.
  struct Slot {
    struct Key: Hashable {
      var number: Int
      var node: NodeID?
    }

    let key: Key
    /// The oldest first.
    let members: [ClusterTask]

    init(_ number: Int, on node: NodeID? = nil, members: [ClusterTask]) {
      self.init(Key(number: number, node: node), of: members)
    }

    init(_ key: Key, of members: [ClusterTask]) {
      self.key = key
      self.members = members.sorted { ServicePlanner.isNewer($1, $0) }
    }
  }

  /// What a slot's next task is made from.
  struct Template {
    let number: UInt64
    let spec: TaskSpec
  }

  private enum Progress: Equatable {
    case waiting(isUp: Bool)
    case underWay
    case done
  }

  /// Whether a rollout replaces a task only when the next one has proved itself: also when the next one is there
  /// already, because the order was another when it was made.
  func isReplacedLast(by template: Template, _ others: [ClusterTask]) -> Bool {
    guard service.isRolling else { return false }
    return isStartFirst(replacing: others)
      || others.contains { $0.isMeantToRun && $0.revision == template.number && !isLeavingNode($0) }
  }

  func isStartFirst(replacing tasks: [ClusterTask]) -> Bool {
    let anonymous = tasks.lazy.compactMap(\.status.anonymousVolumes.first).first
    return service.spec.order(of: service.rolloutPolicy, replacing: tasks.map(\.spec), anonymousVolume: anonymous).order
      == .startFirst
  }

  private func isLeavingNode(_ task: ClusterTask) -> Bool { node(of: task)?.availability == .drain }

  /// A slot keeps the revision that it has until its turn, and never goes back: also when its task has to be replaced
  /// meanwhile.
  func template(for slot: Slot) -> Template {
    guard service.isRolling, let rollout = service.rollout, !turn.contains(slot.key) else { return newTemplate }
    // What scaling took away is no part of the slot any more.
    let members = members(of: slot).filter { $0.desiredState != .remove }.sorted(by: Self.isRetiredLater)
    let wanted = members.filter(\.isMeantToRun)
    if wanted.contains(where: { $0.revision == rollout.to }) { return newTemplate }
    // What stood by never was the slot's.
    let ended = members.filter { !$0.isMeantToRun && !$0.isStandby }
    if wanted.isEmpty, let last = ended.first, isTaken(last, by: rollout) { return newTemplate }
    // Of two that another rollout left here, the one that serves.
    let stays = wanted.first { isUp($0) && !isLeavingNode($0) }
    // What the rollout had beside it is gone, and the order is another by now: it is not stopped before its turn.
    if let stays, !isStartFirst(replacing: wanted) { return Template(number: stays.revision, spec: stays.spec) }
    // A task of it that an earlier rollout left here says nothing.
    if members.contains(where: { $0.revision == rollout.to && $0.meta.createdAt >= rollout.startedAt }) {
      return newTemplate
    }
    // Of those that have ended, the one that was wanted last.
    let last = stays ?? wanted.first(where: isUp) ?? wanted.first ?? ended.first
    // By the task itself: after many updates its revision may be forgotten.
    if let last { return Template(number: last.revision, spec: last.spec) }
    // A new slot waits for the new revision to prove itself, but not for one that is gone back to.
    if rollout.isRebalance || rollout.kind == .rollback && !isHeld { return newTemplate }
    return service.template(of: rollout.from).map { Template(number: rollout.from, spec: $0) } ?? newTemplate
  }

  /// Whether it was stopped because it was its slot's turn. A rollout that is paused since goes no further with it, and
  /// a node that was lost gave its turn to another.
  private func isTaken(_ task: ClusterTask, by rollout: Rollout) -> Bool {
    guard rollout.state == .running, task.supersededBy == rollout.to, let retiredAt = task.retiredAt else {
      return false
    }
    return retiredAt >= rollout.startedAt && task.status.state != .orphaned
  }

  var newTemplate: Template { Template(number: service.revision, spec: service.spec.task) }

  /// Notes which tasks have proved themselves and which have failed, draws the consequences, and says whose turn it is.
  mutating func advanceRollout(of slots: [Slot]) {
    // Without slots a held rollout would complete, and the next slot would start the new revision.
    guard service.isRolling, !(isHeld && slots.isEmpty) else { return }
    for slot in slots { prove(slot) }
    let revision = service.revision
    if service.rollout?.state == .running { countFailures(in: slots) }
    if let rollout = blueGreen { return advance(rollout, of: slots) }
    // A rollback begins with the next plan: its template may be for other nodes.
    guard let rollout = service.rollout, rollout.state == .running, service.revision == revision else { return }
    for slot in slots { withdraw(slot) }
    let share = rollout.share(of: slots.count)
    // Nodes that are away are not waited for: they get the new revision when they are back. When all are, that says
    // nothing of them; and one that went away with its new task may have done so because of it.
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

  /// Takes back a new task that has found no place beside the old one, when that one has to go first by now: each would
  /// wait for the other. The slot waits for its turn again.
  private mutating func withdraw(_ slot: Slot) {
    let wanted = current(slot)
    let new = wanted.filter { $0.revision == service.revision }
    if new.isEmpty || new.contains(where: \.isPlaced) { return }
    let isServed = wanted.contains {
      $0.revision != service.revision && isUp($0) && !$0.isStandby && !isLeavingNode($0)
    }
    if isServed, !isStartFirst(replacing: wanted) { for task in new { retire(task, as: .shutdown) } }
  }

  /// A canary that has come to its share.
  private mutating func stage(_ rollout: Rollout, _ done: Int, of total: Int, share: Int) {
    if done < share { return }
    service.rollout?.state = .staged
    service.rollout?.message = "\(done) of \(counted(total, "task")) run revision \(rollout.to)"
  }

  mutating func complete() {
    // What is let go with its slot or node has to be so in the store: a rollout that is over would not keep it, were it
    // wanted again.
    let isLettingGo = before.values.contains {
      $0.isMeantToRun && $0.revision != service.revision && tasks[$0.id]?.desiredState != .running
    }
    if isLettingGo { return }
    service.rollout?.state = .completed
    service.rollout?.endedAt = now
  }

  func members(of slot: Slot) -> [ClusterTask] { slot.members.compactMap { tasks[$0.id] } }
  func current(_ slot: Slot) -> [ClusterTask] { members(of: slot).filter(\.isMeantToRun) }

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
    // A rollback tells of them, too.
    defer { if let last { service.rollout?.lastLines = last.lastLines } }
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
        // There is nothing to go back to any more.
        message += "; \(error.message)"
      }
    }
    service.rollout?.state = .paused
    service.rollout?.message = message
    service.rollout?.isPausedByFailure = true
  }

  /// Whether it failed before the rollout was resumed, and is not up now: another one gets its place, and is watched
  /// from its start. Of a global service that waits until its node is back.
  func isTriedAgain(_ task: ClusterTask) -> Bool {
    guard service.isRolling, let rollout = service.rollout, rollout.state == .running, task.provenAt == nil,
      !task.status.isUp
    else { return false }
    return rollout.failedTasks.dropLast(rollout.failures).contains(task.id)
      && (task.slot > 0 || task.nodeID.map(nodes.isUp) == true)
  }

  /// Whether its image is not for the platform of its node, and a node of another is there that has not said so yet.
  private func mayRunElsewhere(_ task: ClusterTask) -> Bool {
    guard task.status.state == .rejected, task.slot > 0, !task.isPinned else { return false }
    let refusing = tasks.values.filter { $0.status.state == .rejected && $0.revision == task.revision }
    let refused = Set(refusing.compactMap { $0.nodeID.flatMap { nodes[$0] }.map(NodePlatform.init) })
    let rules = rules(of: task)
    return nodes.nodes.values.contains { $0.state == .ready && rules.allow($0) && !refused.contains(NodePlatform($0)) }
  }

  /// Whether it runs for as long as it may take to become ready, and is not.
  private mutating func isLate(_ task: ClusterTask) -> Bool {
    guard task.status.state == .running, !task.status.isUp, task.nodeID.map(nodes.isUp) == true else { return false }
    if service.spec.stack != nil, task.imageCheck != nil || task.spec.liveness?.waitsForFirstSuccess == true {
      // A Compose check says itself how long to wait. Where no old task serves, a pause would protect nothing, and
      // would only fail the deploy of a database that is still importing.
      let hasFallback = tasks.values.contains { $0.isMeantToRun && $0.revision != task.revision }
      return task.status.health?.state == .unhealthy && (hasFallback || service.rolloutPolicy.failureAction != .pause)
    }
    // Without a check it is not ready only because it has exited, and its next report decides.
    guard let check = task.readinessCheck else { return false }
    let due = task.ranFrom + max(service.rolloutPolicy.monitor, check.patience)
    if due > now { wakeAt = min(wakeAt ?? due, due) }
    return due <= now
  }

  private func progress(of slot: Slot, _ rollout: Rollout) -> Progress {
    let wanted = current(slot)
    // Two, when one of them leaves its node.
    let new = wanted.filter { $0.revision == rollout.to }
    // It has the revision, or had its turn; the task comes when the one before has stopped.
    if wanted.isEmpty || (new.isEmpty && !isAway(slot)), template(for: slot).number == rollout.to { return .underWay }
    // What stands by for another rollout goes now, and serves nobody.
    if new.isEmpty { return .waiting(isUp: wanted.contains { isUp($0) && !$0.isStandby && $0.status.isServing }) }
    // One that has failed and is tolerated must not hold the others up.
    if new.contains(where: { rollout.toleratedTasks.contains($0.id) }) { return .done }
    // The next slot's new task gets the room of this one's old task.
    let isAlone = members(of: slot).allSatisfy {
      $0.revision == rollout.to || $0.status.state.isTerminal || isStuck($0)
    }
    return new.contains { $0.provenAt != nil } && isAlone ? .done : .underWay
  }

  /// Whether it has a new task of which nobody knows yet what becomes of it. One that has failed before it was said to
  /// go on holds nothing up.
  private func isUnjudged(_ slot: Slot, _ rollout: Rollout) -> Bool {
    progress(of: slot, rollout) == .underWay && !current(slot).contains { rollout.failedTasks.contains($0.id) }
  }

  /// Whether it is of a node that cannot be heard of.
  private func isAway(_ slot: Slot) -> Bool { slot.key.node.map { !nodes.isUp($0) } ?? false }

  /// Whether its node is away, or none has room for its task: the next one may wait, too, and must not keep its turn
  /// from the others. But what a rollout has taken comes first.
  private func isWithoutPlace(_ slot: Slot) -> Bool {
    if isAway(slot) { return true }
    let wanted = current(slot).filter { $0.nodeID.map(nodes.isUp) ?? true }
    let last = members(of: slot).filter { !$0.isMeantToRun }.min(by: Self.isRetiredLater)
    return !wanted.isEmpty && wanted.allSatisfy { $0.status.state == .pending } && (last?.supersededBy ?? 0) == 0
  }

  /// - Parameter most: slots that may begin though there be room for more at once.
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
    // Where nothing serves there is nothing to lose.
    let waiting = slots.filter { if case .waiting = $0.1 { true } else { false } }
    let down = waiting.filter { $0.1 == .waiting(isUp: false) && !isWithoutPlace($0.0) }
    let up = waiting.filter { $0.1 == .waiting(isUp: true) }
    let next = (down + up + waiting.filter { isWithoutPlace($0.0) }).prefix(room).map(\.0)
    turn = Set(slotsWithImage(among: next).map(\.key))
  }
}

extension HealthCheck {
  /// How long a container may take to become ready. Most are asked too early at first: they get a second chance, and
  /// time to answer.
  fileprivate var patience: Duration { startPeriod + startInterval * 2 }
}

extension ClusterTask {
  /// Whether its container has ended or could not be started, for which neither its machine nor the engine is to blame.
  fileprivate var hasFailed: Bool {
    switch status.state {
    case .failed, .rejected: true
    case .running where !status.postStartFailure.isEmpty: true
    case _ where spec.followsCompose: keepsFailing
    default: status.attempt > 0 && status.lastExit?.isOwnFault == true
    }
  }

  /// Why, for people.
  fileprivate var failureText: String {
    if !status.postStartFailure.isEmpty { return status.postStartFailure }
    if let health = status.health, status.state == .running, !health.isReady {
      return health.output.isEmpty ? "not ready in time" : "not ready in time: \(health.output)"
    }
    if !status.message.isEmpty { return status.message.withoutFullStop }
    return status.lastExit?.reason ?? "\(status.state)"
  }
}

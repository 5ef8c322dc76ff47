import ClusterModel
import SimulationEngine

/// The simulation's oracle. It checks each transaction against the workers' reports and the users' requests. It keeps
/// its own state and calls no code of the planner, so that a bug there cannot hide itself.
struct RolloutJudge {
  /// The judge's state for one service.
  struct Ledger {
    /// The template of each revision, which must never change.
    var templates: [UInt64: TaskSpec] = [:]
    /// The last revision that all slots had, or the first.
    var lastWhole: UInt64
    /// The slots in which the current rollout has created a task of its revision.
    var reached: Set<SlotKey> = []
    /// The slots that have only their old task under a stop-first policy. They may have got further under an earlier
    /// start-first policy, and now wait for another turn.
    var waiting: Set<SlotKey> = []
    /// The slots that have had their turn in the current rollout: their first new task was created, or their old task
    /// was stopped for it.
    var begun: Set<SlotKey> = []
    /// The slots that the rollout took out of service, and that have not served since.
    var taken: Set<SlotKey> = []
    /// The revisions that each slot's last wanted tasks had.
    var had: [SlotKey: Set<UInt64>] = [:]
    /// The node that has each slot's data: the one on which its first task was placed. Key 0 is a volume that all
    /// share.
    var homes: [Int: NodeID] = [:]
    /// The template that a user's rollback has asked for.
    var wantedBack: TaskSpec?
  }

  private(set) var ledgers: [ServiceID: Ledger] = [:]
  /// Tasks that have ended by themselves, or could not be started.
  private(set) var failed: Set<TaskID> = []
  /// When each task's current attempt was reported as running.
  private(set) var ranFrom: [TaskID: VirtualTime] = [:]

  mutating func created(_ service: ClusterService) {
    var ledger = Ledger(lastWhole: service.revision)
    ledger.templates[service.revision] = service.spec.task
    ledgers[service.id] = ledger
  }

  mutating func observe(task old: ClusterTask?, _ new: ClusterTask?, at now: VirtualTime) {
    guard let new else { return }
    let runsOn = old?.status.state == .running && old?.status.attempt == new.status.attempt
    if new.status.state == .running, !runsOn { ranFrom[new.id] = now }
    switch new.status.state {
    case .failed, .rejected: failed.insert(new.id)
    default:
      guard let exit = new.status.lastExit, new.status.attempt > old?.status.attempt ?? 0 else { return }
      if exit.cause == .lostWithMachine { failed.remove(new.id) } else { failed.insert(new.id) }
    }
  }

  /// Whether the task's current attempt has been running for at least `duration`, according to its reports.
  func hasRun(_ task: ClusterTask, for duration: Duration, at now: VirtualTime) -> Bool {
    guard task.status.state == .running, let from = ranFrom[task.id] else { return false }
    return .microseconds(now - from) >= duration
  }

  func isLate(_ task: ClusterTask, _ policy: UpdatePolicy, at now: VirtualTime) -> Bool {
    !task.status.isUp
      && hasRun(
        task, for: max(policy.monitor, task.spec.readiness.map { $0.startPeriod + $0.startInterval * 2 } ?? .zero),
        at: now)
  }

  mutating func judge(_ step: JudgedStep) throws(Violation) {
    guard var ledger = ledgers[step.service.id] else { return }
    if step.next.rollout?.startedAt != step.service.rollout?.startedAt || step.next.revision != step.service.revision {
      ledger.newRollout()
    }
    try judgeRevisions(step, &ledger)
    try judgeData(step, &ledger)
    try judgeFailures(step)
    try judgeProofs(step)
    try judgeServing(step, &ledger)
    try judgeCreation(step, ledger)
    try judgePace(step, &ledger)
    try judgeStages(step)
    if step.isWhole { try judgeSlots(step) }
    try judgeCompletion(step, &ledger)
    ledger.note(step)
    ledgers[step.service.id] = ledger
  }

  /// - Parameter target: the revision to return to; nil for the previous one.
  mutating func userRollsBack(_ service: ClusterService, to target: UInt64?) {
    let number = target ?? service.rollout?.from
    let wanted = number.flatMap { ledgers[service.id]?.templates[$0] }
    ledgers[service.id]?.wantedBack = wanted
  }

  mutating func userChanged(_ old: ClusterService, to new: ClusterService) throws(Violation) {
    guard var ledger = ledgers[new.id] else { return }
    if new.revision != old.revision || new.rollout?.startedAt != old.rollout?.startedAt {
      ledger.newRollout()
      if new.rollout?.kind == .rollback, let wanted = ledger.wantedBack, new.spec.task != wanted {
        throw Violation(.revisions, "a rollback of \(new.id) does not end at the template that was asked for")
      }
    }
    if old.rollout?.state == .paused, new.rollout?.state == .running, old.revision == new.revision,
      new.rollout?.failures != 0
    {
      throw Violation(
        .failures, "the rollout of \(new.id) was resumed, and \(new.rollout?.failures ?? 0) failures still count")
    }
    ledger.wantedBack = nil
    try judgeRevisions(of: new, before: old, &ledger)
    ledgers[new.id] = ledger
  }
}

extension RolloutJudge.Ledger {
  mutating func newRollout() { (reached, waiting, begun) = ([], [], []) }

  mutating func note(_ step: JudgedStep) {
    var there: Set<SlotKey> = []
    for (key, slot) in step.slots where key.node == nil && step.isGone(key, slot) { had[key] = nil }
    // Slots that are gone are skipped: a global service's task that was never placed is deleted when its node drains.
    for (key, slot) in step.slots where !step.isGone(key, slot) {
      there.insert(key)
      let new = slot.after.filter { $0.desiredState == .running && $0.revision == step.next.revision }
      let wanted = slot.after.filter { $0.desiredState == .running }
      // An idle blue-green task does not determine the slot's revision yet.
      let own = wanted.filter { !$0.isStandby }
      if !own.isEmpty { had[key] = Set(own.map(\.revision)) }
      let from = step.next.rollout?.startedAt ?? .epoch
      if step.next.isRolling, new.contains(where: { $0.meta.createdAt >= from }) { reached.insert(key) }
      let hadOld = slot.before.contains {
        $0.desiredState == .running && $0.revision != step.next.revision && $0.status.isUp
      }
      if !new.isEmpty { waiting.remove(key) } else if hadOld, !step.isStartFirst { waiting.insert(key) }
      // A paused rollout recreates the old task that it had stopped, so the slot needs another turn.
      if !wanted.isEmpty, !wanted.contains(where: { $0.revision == step.next.revision }) { begun.remove(key) }
      // The slot is down because its node was lost or drained and no other has room, which is not the rollout's doing.
      let last = slot.after.filter { $0.desiredState != .running }.max {
        ($0.retiredAt ?? .epoch) < ($1.retiredAt ?? .epoch)
      }
      let isLost = !wanted.isEmpty && wanted.allSatisfy { $0.status.state == .pending } && last?.supersededBy == 0
      if isLost || step.isSettled(slot) || slot.after.contains(where: step.serves) { taken.remove(key) }
    }
    reached.formIntersection(there)
    begun.formIntersection(there)
    taken.formIntersection(Set(step.slots.map(\.key)))
    if !step.next.isRolling { newRollout() }
  }
}

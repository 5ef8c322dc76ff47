import ClusterModel

/// Checks a rollout's pace: how many slots are under way, when the next one begins, and when the rollout completes.
extension RolloutJudge {
  func judgePace(_ step: JudgedStep, _ ledger: inout Ledger) throws(Violation) {
    // Blue-green starts new tasks in all slots at once, so it has no pace.
    guard step.next.isRolling, let rollout = step.next.rollout, !rollout.isBlueGreen else { return }
    try judgeTurns(step)
    let begun = step.slots.filter { begins($0.key, $0.slot, step, ledger) }
    ledger.begun.formUnion(begun.map(\.key))
    guard let first = begun.first else { return }
    let name = "slot \(first.key.number)\(first.key.node.map { " on \($0)" } ?? "") of \(step.service.id)"
    if rollout.state != .running { throw Violation(.pause, "\(name) begins though the rollout is \(rollout.state)") }
    try judgeShare(step, rollout)
    let policy = step.next.rolloutPolicy
    let most = policy.slotsAtOnce(of: step.slotCount)
    let underWay = step.slots.filter { key, slot in
      begun.contains { $0.key == key } || (isUnderWay(slot.before, step) && isUnderWay(slot.after, step))
        || (ledger.begun.contains(key) && isBetweenTasks(key, slot, step))
    }.count
    if underWay > most + step.slotsLeft {
      throw Violation(.pace, "\(underWay) slots of \(step.service.id) are on their way at once, and \(most) may be")
    }
    let proofs = step.nextTasks.filter { $0.desiredState == .running && $0.revision == rollout.to }.compactMap(
      \.provenAt)
    if step.slotsLeft == 0, policy.delay > .zero, let last = proofs.max(), last >= rollout.startedAt,
      last + policy.delay > step.time
    {
      throw Violation(.pace, "\(name) begins \(step.time - last) after the last one, and the delay is \(policy.delay)")
    }
  }

  /// Checks the order of turns: no serving task is stopped while a slot that serves no requests still waits, because
  /// replacing that one costs nothing.
  private func judgeTurns(_ step: JudgedStep) throws(Violation) {
    let revision = step.next.revision
    let stopped = step.slots.first { _, slot in
      let replaced = slot.after.filter { $0.supersededBy == revision }.map(\.id)
      return !slot.before.contains { $0.revision == revision }
        && slot.before.contains { step.serves($0) && !step.isForfeit($0) && replaced.contains($0.id) }
    }
    guard step.isWhole, let stopped else { return }
    for (key, slot) in step.slots where !step.isGone(key, slot) {
      let wanted = slot.before.filter { $0.desiredState == .running }
      guard let idle = wanted.first(where: { $0.status.state == .running && !step.isForfeit($0) }) else { continue }
      // A turn begins with a new task, with the download of its image, or with the stop of the old task.
      let hasHadTurn = (slot.before + slot.after).contains {
        [$0.revision, $0.nextImage?.revision, $0.supersededBy].contains(revision)
      }
      if hasHadTurn || wanted.contains(where: step.serves) { continue }
      throw Violation(
        .pace, "slot \(stopped.key.number) serves, and stops before \(idle.displayName) (\(idle.id)), which does not")
    }
  }

  /// Whether the slot gets its turn in this step: its first task of the new revision is created, or its old task is
  /// stopped for that revision.
  private func begins(_ key: SlotKey, _ slot: JudgedStep.Slot, _ step: JudgedStep, _ ledger: Ledger) -> Bool {
    let to = step.next.revision
    if slot.before.contains(where: { $0.revision == to && $0.desiredState == .running }) || ledger.reached.contains(key)
    {
      return false
    }
    // In a rollback, a new slot starts directly on the target revision, which is no turn.
    if step.next.rollout?.kind == .rollback, slot.before.allSatisfy({ $0.desiredState == .remove || $0.isStandby }) {
      return false
    }
    // The slot had its turn earlier, or has had the revision all along.
    let isEmpty = !slot.before.contains { $0.desiredState == .running }
    if ledger.taken.contains(key) || ledger.begun.contains(key) || (isEmpty && ledger.had[key]?.contains(to) == true) {
      return false
    }
    // A global service's node that was drained in the meantime already had the revision, or had its task stopped for
    // it.
    if isEmpty, key.node != nil, slot.before.contains(where: { $0.revision == to || $0.supersededBy == to }) {
      return false
    }
    let wanted = slot.after.filter { $0.desiredState == .running }
    if wanted.contains(where: { task in task.revision == to && !slot.before.contains { $0.id == task.id } }) {
      return true
    }
    if !wanted.isEmpty { return false }
    return slot.before.contains { task in
      task.desiredState == .running
        && slot.after.contains { $0.id == task.id && $0.desiredState == .shutdown && $0.supersededBy == to }
    }
  }

  /// Whether the slot's old task is still stopping. Idle tasks, and those lost with their node, do not count.
  private func isBetweenTasks(_ key: SlotKey, _ slot: JudgedStep.Slot, _ step: JudgedStep) -> Bool {
    // A lost node gives the slot's turn to another, also while a drained task of the slot still stops.
    let last = slot.after.compactMap(\.retiredAt).max()
    if slot.after.contains(where: { $0.retiredAt == last && $0.status.state == .orphaned }) { return false }
    let isEmpty = !(slot.before + slot.after).contains { $0.desiredState == .running }
    return isEmpty && slot.after.contains { !$0.isStandby && step.isThere($0) } && !step.isGone(key, slot)
  }

  /// Whether the task has proved itself. `provenAt` may be missing because the step was cut short before storing it.
  func hasProved(_ task: ClusterTask, _ step: JudgedStep) -> Bool {
    if task.provenAt != nil || task.status.state == .complete { return true }
    return task.status.isUp && hasRun(task, for: step.service.rolloutPolicy.monitor, at: step.now)
  }

  /// Whether a slot with these tasks is under way. One whose new task was lost with its node no longer counts.
  private func isUnderWay(_ tasks: [ClusterTask], _ step: JudgedStep) -> Bool {
    let to = step.next.revision
    let new = tasks.filter { $0.desiredState == .running && $0.revision == to }
    if new.isEmpty || new.contains(where: { step.next.rollout?.toleratedTasks.contains($0.id) == true }) {
      return false
    }
    return !new.contains { hasProved($0, step) } || tasks.contains { $0.revision != to && step.isThere($0) }
  }

  func judgeCompletion(_ step: JudgedStep, _ ledger: inout Ledger) throws(Violation) {
    guard let rollout = step.next.rollout, rollout.state == .completed, step.service.rollout?.state != .completed else {
      return
    }
    ledger.lastWhole = rollout.to
    // A step that was cut short may have left surplus slots, which need not be done.
    let slots = step.slots.filter {
      $0.slot.after.contains { $0.desiredState == .running || !$0.status.state.isTerminal }
    }.count
    var mayBeOpen = step.isWhole ? 0 : slots - step.slotCount
    for (key, slot) in step.slots where !step.isAway(key) {
      guard let complaint = complaint(about: slot, step, rollout) else { continue }
      mayBeOpen -= 1
      if mayBeOpen >= 0 { continue }
      throw Violation(
        .completion,
        "the rollout is complete, and slot \(key.number)\(key.node.map { " on \($0)" } ?? "") of \(step.service.id) \(complaint)"
      )
    }
  }

  private func complaint(about slot: JudgedStep.Slot, _ step: JudgedStep, _ rollout: Rollout) -> String? {
    let wanted = slot.after.filter { $0.desiredState == .running }
    let new = slot.before.filter { $0.desiredState == .running } + wanted
    if wanted.isEmpty, !new.contains(where: { rollout.toleratedTasks.contains($0.id) }) {
      let isStopped = slot.after.contains {
        $0.desiredState == .shutdown && !$0.status.state.isTerminal && !step.isForfeit($0)
      }
      return isStopped && !rollout.isBlueGreen ? "has no task" : nil
    }
    // The tasks from before the step count too: one that was lost with its node in this step is simply created again.
    let isDone = new.contains { task in
      task.revision == rollout.to && (hasProved(task, step) || rollout.toleratedTasks.contains(task.id))
    }
    // After a blue-green promotion, new tasks are replaced as they would be without a rollout, and need no proof.
    if !isDone, !rollout.isBlueGreen { return "has not proved itself" }
    let isTolerated = new.contains { rollout.toleratedTasks.contains($0.id) }
    let old = slot.before.first { $0.revision != rollout.to && step.isThere($0) }
    return isTolerated ? nil : old.map { "still has \($0.id), which is \($0.status.state)" }
  }
}

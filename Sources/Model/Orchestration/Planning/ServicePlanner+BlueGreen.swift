import ClusterModel

/// A blue-green rollout runs an old and a new set of tasks side by side. The old set gets the traffic until the rollout
/// is promoted, and the new set afterwards. A task without traffic is called idle (`ClusterTask.isStandby`).
///
/// Before the promotion, each slot has one old and one new task, and either is replaced as usual if it is lost. After
/// the promotion, the old tasks stay idle for a while, so that a rollback only has to switch the traffic back.
extension ServicePlanner {
  /// The rollout that is under way, if it is blue-green.
  var blueGreen: Rollout? { service.isRolling ? service.rollout.flatMap { $0.isBlueGreen ? $0 : nil } : nil }

  /// Marks the rollout as ready for promotion once all new tasks are stable, and as complete once the old tasks end.
  mutating func advance(_ rollout: Rollout, of slots: [Slot]) {
    switch rollout.state {
    case .running where slots.allSatisfy({ isStaged($0, rollout) }):
      service.rollout?.state = .staged
      service.rollout?.message = "all tasks of revision \(rollout.to) run beside those that serve"
    case .promoted
    where slots.allSatisfy({ former($0, rollout).allSatisfy { $0.status.state.isTerminal || isStuck($0) } }):
      complete()
    default: break
    }
  }

  mutating func fill(_ slot: Slot, both rollout: Rollout) {
    let former = former(slot, rollout)
    if rollout.state == .promoted {
      fill(Slot(slot.key, of: members(of: slot).filter { $0.revision == rollout.to }), from: newTemplate)
      setAside(
        former, rollout, hasSuccessor: current(slot).contains { $0.revision == rollout.to && $0.status.isServing })
    } else {
      // Stop the idle tasks that an earlier blue-green rollout left behind.
      for task in former where task.isStandby { retire(task, as: .shutdown) }
      if let new = current(slot).first(where: { $0.revision == rollout.to && !$0.isStandby }) {
        fill(Slot(slot.key, of: members(of: slot).filter { $0.revision == rollout.to }), from: newTemplate)
        let isSettled = new.provenAt != nil && isUp(new)
        for task in former {
          if isSettled || hasToGo(task) { retire(task, as: .shutdown) } else { leave(task, to: nil) }
        }
        return
      }
      let serving = Slot(slot.key, of: former.filter { !$0.isStandby })
      fill(serving, from: template(for: serving))
      if isHeld, !current(slot).contains(where: { $0.revision == rollout.to }) { return }
      fill(Slot(slot.key, of: members(of: slot).filter { $0.revision == rollout.to }), from: newTemplate)
    }
  }

  /// Whether a task created from this template starts idle, receiving no traffic from the published ports.
  func standsBy(_ template: Template, in slot: Slot) -> Bool {
    guard let rollout = blueGreen, rollout.state != .promoted, template.number == rollout.to else { return false }
    return !members(of: slot).contains { $0.revision == rollout.to && !$0.isStandby && !$0.status.state.isTerminal }
  }

  /// Routes traffic to the slot's new task after a blue-green promotion, and cleans up leftover idle tasks.
  mutating func lead(_ slot: Slot) {
    let rollout = blueGreen
    for task in current(slot) {
      if let rollout {
        // Only switch traffic on here, never off. If the rollout returns to an earlier revision, a task of that
        // revision may already be serving before the promotion, and must keep serving.
        if task.revision == rollout.to, rollout.state == .promoted { stand(task, by: false) }
      } else if task.isStandby {
        // No blue-green rollout is active, so an idle task gets traffic if it is up to date, and is stopped otherwise.
        if task.revision == service.revision { stand(task, by: false) } else { retire(task, as: .shutdown) }
      }
    }
  }

  private func isStaged(_ slot: Slot, _ rollout: Rollout) -> Bool {
    current(slot).contains {
      $0.revision == rollout.to && ($0.provenAt != nil || rollout.toleratedTasks.contains($0.id))
    }
  }

  private func former(_ slot: Slot, _ rollout: Rollout) -> [ClusterTask] {
    members(of: slot).filter { $0.revision != rollout.to }
  }

  /// Handles a slot's old tasks after the promotion. They stay idle for the `keep` time, take the traffic back whenever
  /// the new task is not serving, and are not replaced if they end.
  private mutating func setAside(_ former: [ClusterTask], _ rollout: Rollout, hasSuccessor: Bool) {
    guard case .blueGreen(let keep) = rollout.strategy, let promotedAt = rollout.promotedAt else { return }
    let due = promotedAt + keep
    for task in former where task.isMeantToRun {
      if !isUp(task) || (hasSuccessor && due <= now) {
        retire(task, as: .shutdown)
      } else {
        stand(task, by: hasSuccessor)
        // Plan again when the old task has to stop: at the end of `keep`, or at its node's drain deadline if that is
        // earlier.
        let ends = [due, node(of: task)?.drainDeadline].compactMap(\.self).filter { $0 > now }
        if let end = ends.min() { wakeAt = min(wakeAt ?? end, end) }
      }
    }
  }

  private mutating func stand(_ task: ClusterTask, by isStandby: Bool) {
    guard task.isStandby != isStandby, var task = tasks[task.id] else { return }
    task.isStandby = isStandby
    // An old task that gets traffic again must pass the rollout's monitoring period again.
    if !isStandby, task.revision != blueGreen?.to { task.provenAt = nil }
    tasks[task.id] = task
  }
}

import ClusterModel

/// Blue-green rollouts run two sets of tasks side by side. The old set serves until the rollout is promoted, and the
/// new set from then on. A task that runs without traffic is idle (`ClusterTask.isStandby`).
///
/// Before the promotion each slot has one task of each set, and both are replaced as usual if they are lost. Afterwards
/// the remaining old tasks stay idle for a while, so that a rollback only has to switch the ports.
extension ServicePlanner {
  /// The rollout that is under way, if it is blue-green.
  var blueGreen: Rollout? { service.isRolling ? service.rollout.flatMap { $0.isBlueGreen ? $0 : nil } : nil }

  /// Stages the rollout once all new tasks have proved themselves, and completes it once the old tasks are gone.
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
      // These tasks were idle for an earlier rollout, which this one has replaced.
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

  /// Whether a new task from this template starts idle, outside the published ports.
  func standsBy(_ template: Template, in slot: Slot) -> Bool {
    guard let rollout = blueGreen, rollout.state != .promoted, template.number == rollout.to else { return false }
    return !members(of: slot).contains { $0.revision == rollout.to && !$0.isStandby && !$0.status.state.isTerminal }
  }

  /// Gives the slot's idle tasks their traffic once the rollout allows it, and retires those that no rollout needs.
  mutating func lead(_ slot: Slot) {
    let rollout = blueGreen
    for task in current(slot) {
      if let rollout {
        // Change nothing before the promotion. That way, a task of the target revision that is already serving (because
        // the rollout returns to its revision) never becomes idle.
        if task.revision == rollout.to, rollout.state == .promoted { stand(task, by: false) }
      } else if task.isStandby {
        // Without a blue-green rollout no task stays idle: it serves if it has the current revision, or else stops.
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
    // An old task that gets its traffic back has to prove itself again.
    if !isStandby, task.revision != blueGreen?.to { task.provenAt = nil }
    tasks[task.id] = task
  }
}

import ClusterModel

/// Plans a service's runs (tasks that start at most once): it creates the scheduled ones and the steps of `pre_start`,
/// and cleans up those that have ended. A run that a node may have started is never replaced. The planner has no I/O
/// and no clock.
struct RunPlanner {
  /// How long a manually started run may wait for a node, so that a forgotten command cannot start hours later.
  static let placementLimit = Duration.seconds(15)
  /// How long a finished run with `isRemovedAfterwards` is kept, so that a client can read its result.
  static let removalDelay = Duration.seconds(60)
  /// How often a scheduled job is planned again. This is needed because timers are monotonic, and do not notice a
  /// change of the wall clock.
  static let clockCheckInterval = Duration.seconds(30)

  /// A `ServicePlanner` whose only tasks are the service's runs.
  private var planner: ServicePlanner

  private var service: ClusterService { planner.service }
  private var now: Timestamp { planner.now }

  /// - Parameters:
  ///   - isHeld: whether a scheduled run must wait even if it is due.
  ///   - blockedSlot: the slot that waits for the steps of `pre_start`, if any.
  static func plan(
    service: ClusterService, runs: [ClusterTask], nodes: NodeDirectory, isHeld: Bool,
    blockedSlot: ServicePlanner.Slot.Key? = nil, now: Timestamp, newID: @escaping () -> TaskID
  ) -> ServicePlan {
    var runner = Self(planner: ServicePlanner(service: service, tasks: runs, nodes: nodes, now: now, newID: newID))
    runner.planner.bringBackWhatIsAhead()
    for task in runs { runner.review(task) }
    runner.followSchedule(isHeld: isHeld)
    if let blockedSlot { runner.startNextStep(on: blockedSlot.node) }
    for isJob in [true, false] {
      runner.planner.trimHistory(runner.planner.tasks.values.filter { $0.run?.isJob == isJob && !$0.awaitsRemoval })
    }
    return runner.planner.result()
  }

  private mutating func review(_ task: ClusterTask) {
    guard let run = task.run else { return }
    if run.isJob, task.revision == service.revision, service.imageDigests[task.revision] == nil,
      !task.status.imageDigest.isEmpty, !service.waitsToStart,
      task.spec.container.image == service.spec.task.container.image
    {
      planner.service.imageDigests[task.revision] = task.status.imageDigest
    }
    if service.deleting || task.isStep && task.revision != service.revision { return planner.retire(task, as: .remove) }
    if !task.isMeantToRun || task.status.state.isTerminal || hasToEnd(task, run) {
      planner.retire(task, as: .shutdown)
    } else if !task.isPlaced, run.scheduledAt != nil, task.revision != service.revision {
      // Recreate the pending run from the new template, which may fit a node where the old template did not.
      planner.retire(task, as: .remove)
      create(run)
    }
    guard let ended = planner.tasks[task.id], ended.awaitsRemoval, let since = ended.retiredAt else { return }
    if hasPassed(Self.removalDelay, since: since) { planner.retire(ended, as: .remove) }
  }

  private mutating func hasToEnd(_ task: ClusterTask, _ run: TaskRun) -> Bool {
    guard task.isPlaced else {
      if run.scheduledAt != nil { return service.spec.schedule == nil || service.spec.mode.replicas == 0 }
      return !task.isStep && hasPassed(Self.placementLimit, since: task.status.since)
    }
    guard let node = planner.node(of: task), !planner.hasToGo(task) else { return true }
    if let deadline = node.drainDeadline, deadline > now { wake(at: deadline) }
    guard node.state == .down else { return false }
    // The run may still be active on the unreachable node. That node enforces the run's timeout, so the next run can
    // start without overlap once the timeout has passed.
    let limit = run.timeout + task.spec.container.stopGrace
    return run.isAttached || run.timeout > .zero && hasPassed(limit, since: node.meta.updatedAt)
  }

  private mutating func followSchedule(isHeld: Bool) {
    var state = service.scheduleState
    defer { planner.service.scheduleState = state }
    state.follow(service, now: now)
    guard let schedule = service.spec.schedule, let due = state.nextRunAt else { return }
    if due <= now, !isHeld {
      let active = planner.tasks.values.filter { $0.run?.isJob == true && !$0.status.state.isTerminal }
      var run = TaskRun()
      run.isJob = true
      run.scheduledAt = due
      if active.isEmpty { create(run) }
      // Advance the schedule if a run was just created. Also advance it if an earlier scheduled run is still waiting to
      // start, because that run then stands in for the one that is due now.
      if active.allSatisfy({ $0.status.state <= .assigned && $0.run?.scheduledAt != nil }) {
        state.advance(by: schedule, now: now)
      }
    }
    wake(at: now + Self.clockCheckInterval)
    if let next = state.nextRunAt, next > now { wake(at: next) }
  }

  /// - Parameter node: the node of a global service's slot.
  private mutating func startNextStep(on node: NodeID?) {
    let last = service.currentStep(among: planner.tasks.values)
    var run = TaskRun()
    run.isJob = true
    run.step = (last?.run?.step ?? 0) + 1
    guard last == nil || last?.status.state == .complete,
      run.step <= service.spec.task.container.options.preStart.count,
      !planner.tasks.values.contains(where: { $0.isStep && !$0.status.state.isTerminal })
    else { return }
    create(run, on: node)
  }

  private mutating func create(_ run: TaskRun, on node: NodeID? = nil) {
    var task = ClusterTask(id: planner.newID(), run, of: service, at: now)
    task.nodeID = node
    planner.tasks[task.id] = task
  }

  /// Whether `duration` has passed since `start`. If not, schedules a wake-up. Also returns true if `start` is more
  /// than `duration` in the future, because such a time must have come from a wrong clock.
  private mutating func hasPassed(_ duration: Duration, since start: Timestamp) -> Bool {
    if start + duration <= now || start > now + duration { return true }
    wake(at: start + duration)
    return false
  }

  private mutating func wake(at time: Timestamp) { planner.wakeAt = min(planner.wakeAt ?? time, time) }
}

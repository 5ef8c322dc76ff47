package import ClusterModel

/// One pass of the control loops inside one transaction, and the entry point of this target.
///
/// `Orchestration` holds the leader's decisions as pure functions: state and time go in, and changes come out.
///
/// 1. `Agenda` watches the store's changes, and says which services need a plan.
/// 2. `ServicePlanner` turns each service's slots into tasks and advances its rollout. `RunPlanner` handles its jobs.
/// 3. `Scheduler` places all pending tasks, and `VolumeBinder` gives them their volumes and paths. So a new service's
///    tasks are created and placed in a single commit.
/// 4. `TransactionBudget` ends the pass before it outgrows a Raft entry. The rest is planned anew in the next pass.
///
/// The target also has the rules for addresses (`AddressAllocator`), for failover (`LeaseHolder`, `LeaseGrantor` and
/// `Promotion`), and for the timing and retention of backups.
package struct Reconciler {
  package struct Outcome {
    /// The services whose whole plan was applied, each with the time at which it needs another plan, if any.
    package var done: [ServiceID: Timestamp?] = [:]
    package var failed: [ServiceID: any Error] = [:]
    /// When to retry the tasks that could not be placed.
    package var placeAgainAt: Timestamp?
    /// What each of those tasks lacks.
    package var unplaced: [TaskID: LossCause] = [:]
    /// The services of which a task was told to stop, to make way for a failover.
    package var makingWay: Set<ServiceID> = []
    /// Whether work remains that did not fit into this transaction.
    package var hasMore = false
  }

  private let now: Timestamp
  private let newID: () -> TaskID
  private let budget: TransactionBudget

  /// - Parameters:
  ///   - newID: generates the ids of new tasks.
  ///   - budget: the size limit of each transaction.
  package init(now: Timestamp, newID: @escaping () -> TaskID, budget: TransactionBudget) {
    self.now = now
    self.newID = newID
    self.budget = budget
  }

  package func run(_ services: [ServiceID], placement: Bool, in transaction: inout some ReconcilerTransaction) throws
    -> Outcome
  {
    var outcome = Outcome()
    var budget = budget
    var placement = placement
    let nodes = transaction.nodeDirectory
    for id in services {
      guard let service = transaction.service(id), !service.deleting || transaction.mayDelete(service) else {
        outcome.done[id] = .some(nil)
        continue
      }
      let earliestStart = transaction.earliestStart(of: service).flatMap { $0 > now ? $0 : nil }
      let isHeld = earliestStart != nil || !transaction.mayStart(service)
      var plan = planSlots(of: service, isHeld: isHeld, isEarly: earliestStart != nil, nodes, in: transaction)
      plan.wakeAt = [plan.wakeAt, earliestStart].compactMap(\.self).min()
      addRuns(of: plan.service ?? service, isHeld: isHeld, nodes, in: transaction, to: &plan)
      let saved = transaction
      do {
        let complete = try apply(plan, of: service, to: &transaction, &budget)
        if plan.puts.contains(where: { $0.status.state == .pending }) || !plan.removals.isEmpty { placement = true }
        if complete { outcome.done[id] = plan.wakeAt }
      } catch {
        transaction = saved
        outcome.failed[id] = error
      }
      if budget.isExhausted { break }
    }
    if placement {
      let pass = try place(in: &transaction, &budget)
      outcome.placeAgainAt = pass.tryAgainAt
      outcome.unplaced = pass.causes
      outcome.makingWay = Set(pass.makingWay.map(\.serviceID))
    }
    outcome.hasMore = budget.isExhausted
    return outcome
  }

  /// - Parameter isEarly: whether the service's `earliestStart` is still ahead.
  private func planSlots(
    of service: ClusterService, isHeld: Bool, isEarly: Bool, _ nodes: NodeDirectory,
    in transaction: some ReconcilerTransaction
  ) -> ServicePlan {
    // No wake-up time is needed: `Agenda` plans the service again when its dependencies change.
    let awaitsFirstStart = service.waitsToStart && isHeld
    let staysDormant = service.isDormant && !service.deleting
    if awaitsFirstStart || staysDormant { return ServicePlan() }
    var service = service
    let areJobsDone = service.awaitsJobs && !isHeld
    let begins = service.waitsToStart || areJobsDone
    if service.waitsToStart { service.requireSteps() }
    service.waitsToStart = false
    if begins { service.setAwaitedJobs([]) }
    let applies = service.control != service.appliedControl && !isEarly && transaction.mayApplyControl(of: service)
    if applies { service.appliedControl = service.control }
    let tasks = transaction.tasks(ofService: service.id)
    let isPrepared = service.awaitsSteps && hasRunSteps(service, tasks, in: transaction)
    if isPrepared { service.unpreparedRevisions.remove(service.revision) }
    let rollsBack = rollBackAfterFailedStep(&service, in: transaction)
    let neighbours = neighbours(of: service, tasks, nodes, in: transaction)
    let isMovable =
      tasks.contains(where: \.hasCrashedRepeatedly)
      && Rebalancer.movableServices(Array(transaction.services)).contains { $0.id == service.id }
    var plan = ServicePlanner.plan(
      service: service, tasks: tasks, nodes: nodes, isHeld: isHeld, neighbours: neighbours, isMovable: isMovable,
      now: now, newID: newID)
    // No change of this service shows that the other one has given up its data.
    if tasks.contains(where: { neighbours.tiesInNetwork[$0.id] != nil && $0.nodeID.map(nodes.isUp) == false }) {
      plan.wakeAt = min(plan.wakeAt ?? now + .seconds(10), now + .seconds(10))
    }
    if begins || applies || isPrepared || rollsBack, plan.service == nil, !plan.removesService {
      plan.service = service
    }
    return plan
  }

  /// Reads the other services only for tasks whose node is being left, because that takes a pass over all of them.
  private func neighbours(
    of service: ClusterService, _ tasks: [ClusterTask], _ nodes: NodeDirectory,
    in transaction: some ReconcilerTransaction
  ) -> ServicePlanner.Neighbours {
    var neighbours = ServicePlanner.Neighbours()
    let affected = tasks.filter { !$0.status.state.isTerminal && $0.nodeID.flatMap { nodes[$0] }?.isBeingLeft == true }
    for task in affected where !task.spec.networkOf.isEmpty || transaction.isNetworkOwner(task.serviceName) {
      neighbours.tiesInNetwork[task.id] = DataGraph(transaction).tieInNetwork(of: task)
    }
    if affected.contains(where: { $0.spec.restart.condition == .onFailure }) {
      neighbours.awaitCompletion = transaction.services.awaitCompletion(of: service.spec.name)
    }
    return neighbours
  }

  /// Applies `failure_action: rollback` to a failed step of `pre_start`. A pause would restart the old version on data
  /// that the step may have changed, so with any other action the update keeps waiting for its steps.
  /// - Returns: whether a rollback has begun.
  private func rollBackAfterFailedStep(
    _ service: inout ClusterService, in transaction: some ReconcilerTransaction
  ) -> Bool {
    guard service.awaitsSteps, let rollout = service.rollout, rollout.kind == .update, rollout.state == .running,
      service.rolloutPolicy.failureAction == .rollback,
      let step = service.currentStep(among: transaction.runs(ofService: service.id)), step.status.state == .failed,
      let reason = step.stepFailure
    else { return false }
    do { try service.rollBack(to: rollout.from, because: reason, at: now) } catch { return false }
    service.rollout?.isRolledBackByFailure = true
    service.rollout?.lastLines = step.lastLines
    return true
  }

  /// Whether the last step of `pre_start` has completed, or an update has returned to a revision that still has a task.
  private func hasRunSteps(
    _ service: ClusterService, _ tasks: [ClusterTask], in transaction: some ReconcilerTransaction
  ) -> Bool {
    if tasks.contains(where: { $0.isMeantToRun && $0.revision == service.revision }) { return true }
    let step = service.currentStep(among: transaction.runs(ofService: service.id))
    return step?.status.state == .complete && step?.run?.step == service.spec.task.container.options.preStart.count
  }

  private func addRuns(
    of service: ClusterService, isHeld: Bool, _ nodes: NodeDirectory, in transaction: some ReconcilerTransaction,
    to plan: inout ServicePlan
  ) {
    let runs = transaction.runs(ofService: service.id)
    if runs.isEmpty, !service.awaitsSteps, service.spec.schedule == nil, service.scheduleState == ScheduleState() {
      return
    }
    // A service that has just become a job may still have a task that is stopping, and a run must not overlap with it.
    let isHeld = isHeld || service.appliedControl.isStopped || !transaction.tasks(ofService: service.id).isEmpty
    let more = RunPlanner.plan(
      service: service, runs: runs, nodes: nodes, isHeld: isHeld, blockedSlot: plan.blockedSlot, now: now, newID: newID)
    plan.puts += more.puts
    plan.removals += more.removals
    plan.service = more.service ?? plan.service
    plan.removesService = plan.removesService && more.removesService
    plan.wakeAt = [plan.wakeAt, more.wakeAt].compactMap(\.self).min()
  }

  /// Writes the plan to the transaction. Returns false if the budget ran out first; the rest is then planned anew.
  private func apply(
    _ plan: ServicePlan, of service: ClusterService, to transaction: inout some ReconcilerTransaction,
    _ budget: inout TransactionBudget
  ) throws -> Bool {
    if plan.isEmpty { return true }
    // The budget may run out, so write the service before its tasks: no task may change without the rollout step that
    // caused the change. Write a job's new run along with the service, which records that the run was started.
    let newRun = plan.puts.first { $0.run != nil && $0.meta.version == 0 }
    guard budget.take(newRun, volumes: [], service: plan.service) else { return false }
    if let changed = plan.service { try transaction.put(changed) }
    if let newRun { try transaction.put(newRun) }
    for task in plan.removals {
      // Remove a replaced run in the same transaction that creates its replacement, even if the budget is used up.
      guard budget.takeRemoval() || newRun != nil && task.run != nil else { return false }
      try transaction.remove(task)
    }
    for task in plan.puts where task.id != newRun?.id {
      guard budget.take(task) else { return false }
      try transaction.put(task)
    }
    if plan.removesService {
      try transaction.remove(service)
    } else if plan.service == nil {
      // The transaction must conflict if the service changes concurrently, because the plan would be outdated.
      try transaction.check(service)
    }
    return true
  }

  private func place(in transaction: inout some ReconcilerTransaction, _ budget: inout TransactionBudget) throws
    -> Scheduler.Pass
  {
    let isNew = { (task: ClusterTask) in task.meta.version == 0 }
    let placement = Scheduler.placement(in: transaction, now: now) { [newID] in VolumeID(newID().rawValue) }
    for task in placement.makingWay where budget.take(task, volumes: [], service: nil) { try transaction.put(task) }
    var paid: Set<ServiceID> = []
    for task in placement.changed {
      let volumes = placement.volumes[task.id] ?? []
      var pinning = task.needsPin && task.isPlaced ? transaction.service(task.serviceID) : nil
      if task.isOneOff, pinning?.spec.task.pinsSlots == false || pinning?.pins[task.slot] != nil { pinning = nil }
      // A task that this transaction created has already been charged to the budget. Each service is charged only once.
      let unpaid = pinning.flatMap { paid.insert($0.id).inserted ? $0 : nil }
      guard budget.take(isNew(task) ? nil : task, volumes: volumes, service: unpaid) else { break }
      try transaction.put(task)
      for volume in volumes { try transaction.put(volume) }
      if var pinning, pinning.pins[task.slot] != task.nodeID {
        pinning.pins[task.slot] = task.nodeID
        try transaction.put(pinning)
      }
    }
    return placement
  }
}

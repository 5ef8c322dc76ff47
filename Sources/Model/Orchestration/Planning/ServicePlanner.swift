package import ClusterModel

/// The orchestrator of one service: it compares the service's tasks with its spec, creates tasks for empty slots,
/// replaces tasks that cannot continue, and retires tasks that are no longer wanted.
///
/// To retire a task is to move its desired state from `running` to `shutdown` or `remove`. New tasks are pending until
/// the `Scheduler` places them. The rules of rollouts are in ServicePlanner+Rollout.swift.
///
/// The planner is a pure function from state to changes. It runs again after each change, so a plan may be small, and
/// only has to move the service in the right direction.
package struct ServicePlanner {
  /// The number of ended tasks that are kept in each slot as history.
  package static let historyLimit = 5

  var service: ClusterService
  let nodes: NodeDirectory
  /// The service's placement constraints as they were when planning began.
  let rules: PlacementRules
  let now: Timestamp
  let newID: () -> TaskID
  let before: [TaskID: ClusterTask]
  var tasks: [TaskID: ClusterTask]
  var wakeAt: Timestamp?
  /// Whether the rollout must not begin further slots, because the service is stopped or is waiting for a dependency.
  var isHeld = false
  var neighbours = Neighbours()
  /// Whether a rebalance could move the service's tasks, were they up.
  var isMovable = false
  /// The slots that this plan selects for updating to the service's current revision.
  var turn: Set<Slot.Key> = []
  /// See `ServicePlan.blockedSlot`.
  private var blockedSlot: Slot.Key?
  private let serviceBefore: ClusterService

  init(
    service: ClusterService, tasks: [ClusterTask], nodes: NodeDirectory, now: Timestamp, newID: @escaping () -> TaskID
  ) {
    self.service = service
    serviceBefore = service
    self.nodes = nodes
    self.now = now
    self.newID = newID
    rules = PlacementRules(service.spec.task.placement)
    before = tasks.indexed(by: \.id)
    self.tasks = before
  }

  package static func plan(
    service: ClusterService, tasks: [ClusterTask], nodes: NodeDirectory, isHeld: Bool = false,
    neighbours: Neighbours = Neighbours(), isMovable: Bool = false, now: Timestamp, newID: @escaping () -> TaskID
  ) -> ServicePlan {
    var planner = Self(service: service, tasks: tasks, nodes: nodes, now: now, newID: newID)
    planner.isHeld = isHeld || service.appliedControl.isStopped
    planner.neighbours = neighbours
    planner.isMovable = isMovable
    planner.bringBackWhatIsAhead()
    planner.pinImages()
    planner.withdrawImageRequests()
    planner.pinSlots()
    for task in tasks where task.isMeantToRun {
      planner.tasks[task.id]?.startsAfter = service.spec.startsAfter
      planner.tasks[task.id]?.startsAfterHealthy = service.spec.startsAfterHealthy
      planner.tasks[task.id]?.isScript = service.isScript
    }
    for task in tasks where !task.isMeantToRun { planner.retire(task, as: task.desiredState) }
    if service.deleting {
      for task in tasks { planner.retire(task, as: .remove) }
    } else if service.spec.schedule != nil {
      planner.planJob()
    } else {
      switch service.spec.mode {
      case .replicated(let replicas): planner.planReplicated(replicas)
      case .global: planner.planGlobal()
      }
    }
    planner.applyControl()
    // Cancel the image pulls now if this plan paused the rollout, because a user may resume it before the next plan.
    planner.withdrawImageRequests()
    return planner.result()
  }

  /// A scheduled job has no slots, so a rollout has nothing to replace: the next run has the new template.
  private mutating func planJob() {
    for task in tasks.values { retire(task, as: .remove) }
    guard service.isRolling, !isHeld else { return }
    service.rollout?.state = .completed
    service.rollout?.endedAt = now
  }

  /// Clamps stored times that are in the future to `now`, so that timeouts measured from them do not last for hours.
  /// Such times appear if a previous leader's clock was fast, or if this clock was set back. A time that was earlier
  /// than the rollout's start stays earlier.
  mutating func bringBackWhatIsAhead() {
    let begun = service.rollout?.startedAt ?? .epoch
    func isAhead(_ moment: Timestamp?) -> Bool { moment.map { $0 > now } ?? false }
    for (id, task) in tasks {
      if isAhead(task.runningSince) { tasks[id]?.runningSince = now }
      if isAhead(task.provenAt) { tasks[id]?.provenAt = now }
      if let retiredAt = task.retiredAt, isAhead(retiredAt) {
        tasks[id]?.retiredAt = retiredAt < begun ? now + .nanoseconds(-1) : now
      }
      // Only the store can set `createdAt`. An ended task that predates the rollout but has a future `createdAt` would
      // be mistaken for one of this rollout's tasks, so delete the task instead.
      let isMistakable =
        isAhead(task.meta.createdAt) && task.meta.createdAt < begun && task.revision == service.revision
      if isMistakable, !task.isMeantToRun, task.status.state.isTerminal { tasks[id] = nil }
    }
    if isAhead(service.rollout?.promotedAt) { service.rollout?.promotedAt = now }
    if isAhead(begun) { service.rollout?.startedAt = now }
  }

  func result() -> ServicePlan {
    ServicePlan(
      puts: tasks.values.filter { before[$0.id] != $0 }.sorted { ($0.slot, $0.id) < ($1.slot, $1.id) },
      removals: before.values.filter { tasks[$0.id] == nil }.sorted { $0.id < $1.id },
      service: service == serviceBefore ? nil : service,
      removesService: service.deleting && tasks.isEmpty,
      wakeAt: wakeAt, blockedSlot: blockedSlot)
  }

  /// Reconciles one slot (or a global service on one node) towards exactly one task that is meant to run, with the
  /// revision that the slot should have.
  ///
  /// A replacement normally starts after its predecessor has stopped, so that the two never overlap. There are two
  /// exceptions. A task on a node that is draining or down stops once its replacement is up. A task that a start-first
  /// rollout replaces stops once its replacement has proved itself.
  mutating func fill(_ slot: Slot) {
    lead(slot)
    if let rollout = blueGreen { fill(slot, both: rollout) } else { fill(slot, from: template(for: slot)) }
  }

  mutating func fill(_ slot: Slot, from template: Template) {
    let members = members(of: slot)
    let wanted = members.filter(\.isMeantToRun).sorted { left, right in
      let (fits, otherFits) = (left.revision == template.number, right.revision == template.number)
      return fits == otherFits ? isBetter(left, right) : fits
    }
    let leaving = wanted.filter { mayStayForNow($0, template, beside: wanted) }
    let staying = wanted.filter { !mayStayForNow($0, template, beside: wanted) }
    // Both an outdated task and a new task on a draining node may be waiting to be replaced. Only a new task that is
    // staying counts as their successor, so that the outdated task never hands over to a task that is about to stop.
    let newest = leaving.first { $0.revision == template.number }
    let outdated = leaving.first { $0.revision != template.number }
    let successor = staying.first.flatMap { $0.revision == template.number ? $0 : nil }
    for task in leaving {
      if task == newest || task == outdated { leave(task, to: successor) } else { retire(task, as: .shutdown) }
    }
    for duplicate in staying.dropFirst() { replace(duplicate, by: template) }
    if let task = staying.first {
      switch verdict(on: task, template, history: members) {
      case .keep where triesAnotherNode(task, history: members): leaveFailingNode(task)
      case .keep: break
      case .replace(let due) where due > now: wakeAt = min(wakeAt ?? due, due)
      case .replace: replace(task, by: template)
      }
    }
    let current = members.compactMap { tasks[$0.id] }
    let successors = current.filter { !$0.isMeantToRun || !mayStayForNow($0, template, beside: wanted) }
    if leaving.allSatisfy(canMove), !successors.contains(where: { $0.isMeantToRun || isStopping($0) }) {
      create(slot, template)
    }
    trimHistory(current)
  }

  private mutating func replace(_ task: ClusterTask, by template: Template) {
    if task.revision != template.number { tasks[task.id]?.supersededBy = template.number }
    retire(task, as: .shutdown)
  }

  /// Raises the task's desired state, so that it stops. A task that was never placed is deleted at once. A task on a
  /// node that is down or removed becomes `orphaned` at once, because no worker can confirm its end, unless it must
  /// not run twice.
  mutating func retire(_ task: ClusterTask, as desired: ClusterTask.DesiredState) {
    guard var task = tasks[task.id] else { return }
    if task.isMeantToRun { task.retiredAt = now }
    task.desiredState = max(task.desiredState, desired)
    guard let node = task.nodeID, task.isPlaced else {
      tasks[task.id] = nil
      return
    }
    if !nodes.isUp(node), !task.status.state.isTerminal, service.deleting || !mayRunUnseen(task) {
      task.orphan(because: nodes[node] == nil ? "node \(node) was removed" : "node \(node) is down", at: now)
    }
    let isForgotten = task.desiredState == .remove && task.status.state.isTerminal
    tasks[task.id] = isForgotten ? nil : task
  }

  private func isStopping(_ task: ClusterTask) -> Bool {
    !task.isMeantToRun && !task.status.state.isTerminal && !isStuck(task)
  }

  private mutating func create(_ slot: Slot, _ template: Template) {
    if service.appliedControl.isStopped, !service.appliedControl.isOnlyCreated { return }
    // An ended task that a restart runs again waits for that restart's turn, or it would start twice.
    let awaitsRestart = service.control.generation != service.appliedControl.generation
    if awaitsRestart, members(of: slot).min(by: Self.isRetiredLater)?.leavesFiles == true { return }
    if service.unpreparedRevisions.contains(template.number) {
      if template.number == service.revision { blockedSlot = blockedSlot ?? slot.key }
      return
    }
    var task = ClusterTask(
      id: newID(), serviceID: service.id, serviceName: service.spec.name, slot: slot.key.number,
      revision: template.number, spec: template.spec)
    task.imageDigest = service.imageDigests[template.number] ?? ""
    task.rollbackImage = rollbackImage
    task.startsAfter = service.spec.startsAfter
    task.startsAfterHealthy = service.spec.startsAfterHealthy
    task.isScript = service.isScript
    task.nodeID = slot.key.node
    task.isStandby = standsBy(template, in: slot)
    task.status = TaskStatus(state: .pending, since: now)
    // The crash loop stays a condition until the new task has run for a while.
    task.crashes = task.predecessorThatFailed(among: members(of: slot))?.crashes
    tasks[task.id] = task
  }

  mutating func trimHistory(_ members: [ClusterTask]) {
    let ended = members.filter { $0.desiredState == .shutdown && $0.status.state.isTerminal }
    for task in ended.sorted(by: Self.isRetiredLater).dropFirst(Self.historyLimit) { tasks[task.id] = nil }
  }

  /// Orders a slot's retired tasks with the most recently retired first.
  static func isRetiredLater(_ left: ClusterTask, _ right: ClusterTask) -> Bool {
    let (a, b) = (left.retiredAt ?? .epoch, right.retiredAt ?? .epoch)
    return a == b ? isNewer(left, right) : a > b
  }

  static func isNewer(_ left: ClusterTask, _ right: ClusterTask) -> Bool {
    (left.meta.createdAt, left.id) > (right.meta.createdAt, right.id)
  }

  /// Whether `left` is the better task to keep when a slot has two. The criteria, in order of priority: the task has
  /// completed its work, has not ended, is on an allowed node, is up, is in a later state, and is older.
  private func isBetter(_ left: ClusterTask, _ right: ClusterTask) -> Bool {
    let (isDone, otherIsDone) = (hasDoneItsJob(left), hasDoneItsJob(right))
    if isDone != otherIsDone { return isDone }
    let (a, b) = (left.status.state, right.status.state)
    if a.isTerminal != b.isTerminal { return b.isTerminal }
    let (mayStay, otherMayStay) = (mayStay(left), mayStay(right))
    if mayStay != otherMayStay { return mayStay }
    if isUp(left) != isUp(right) { return isUp(left) }
    if a != b { return a > b }
    return Self.isNewer(right, left)
  }

  /// Whether the task has completed its work. With the restart condition `any`, `complete` means only that the task has
  /// used up its restarts.
  private func hasDoneItsJob(_ task: ClusterTask) -> Bool { task.isDone && task.spec.restart.condition != .any }

  private func mayStay(_ task: ClusterTask) -> Bool {
    task.nodeID == nil || node(of: task).map { $0.state == .ready && rules(of: task).allow($0) } ?? false
  }

  /// The placement rules of the task's own template. If the service's current rules applied, a rollout that changes the
  /// constraints would stop all tasks at once.
  func rules(of task: ClusterTask) -> PlacementRules {
    task.spec.placement == serviceBefore.spec.task.placement ? rules : PlacementRules(task.spec.placement)
  }
}

package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration
import WarrenAPI
import WarrenProto

/// Decides from the store alone whether a deploy has succeeded, has failed, or is still worth waiting for.
package struct DeployVerdict {
  /// How long a task may stay unscheduled, since a node may be restarting its daemon or joining the cluster network.
  static let placementGrace = Duration.seconds(5)
  /// How long a dependency without a health check may take to start serving. MySQL's first start takes half a minute.
  static let uncheckedStart = Duration.seconds(45)

  /// What has failed; at most one problem per service.
  package private(set) var failures: [Problem] = []
  /// What is still awaited; at most one problem per service. The deploy has succeeded if this and `failures` are empty.
  package private(set) var waiting: [Problem] = []
  /// Services that served before the update and now have an unhealthy task. They may just be reconnecting.
  package private(set) var recovering: [Problem] = []
  package private(set) var notes: [String] = []
  package private(set) var progress: [DeployProgress] = []
  /// Whether to keep waiting despite failures, because the other services can still succeed.
  package private(set) var keepsWaiting = false

  private let watch: Watch?
  private let isLenient: Bool
  private let awaitsOnlyReplicas: Bool
  private let skipsMonitor: Bool
  private let untilStarted: Bool
  private let services: [ClusterService]
  private let jobs: Set<String>
  private let view: StoreView
  private let since: Timestamp
  private let now: Timestamp
  private let waitsForNodes: Bool
  /// The services that count as up as soon as their containers have started, regardless of health.
  private var onlyStarting: Set<String> = []
  /// The tasks on nodes that are down, in which the command changes nothing. They count as up.
  private var outOfReach: Set<TaskID> = []

  /// - Parameters:
  ///   - since: when the wait began. The cause of an earlier failure may have been fixed, so a task that failed before
  ///     this time gets another attempt.
  ///   - waitsForNodes: if true, a task that fits no node is not a failure.
  ///   - untilStarted: if true, a task's health and exit status matter only while another service waits for them.
  package init(
    of ids: [ServiceID], in view: StoreView, since: Timestamp, now: Timestamp, waitsForNodes: Bool,
    untilStarted: Bool = false, watch: Watch? = nil
  ) {
    services = ids.compactMap(view.service)
    jobs = Set(services.flatMap(\.spec.startsAfterCompletion) + (watch?.jobs ?? []))
    isLenient = watch?.isLenient == true
    awaitsOnlyReplicas = watch?.awaitsOnlyReplicas == true
    skipsMonitor = watch?.skipsMonitor == true
    self.watch = watch
    self.untilStarted = untilStarted
    self.view = view
    self.since = since
    self.now = now
    self.waitsForNodes = waitsForNodes || isLenient
    if untilStarted {
      let awaited = services.flatMap {
        StartGate.blockers(of: $0, in: view) + StartGate.uncheckedDependencies(of: $0, in: view)
      }
      onlyStarting = Set(services.map(\.spec.name)).subtracting(awaited)
    }
    let others = (watch?.rollouts ?? [:]).keys.filter { !ids.contains($0) }.sorted().compactMap(view.service)
    var failed: Set<String> = []
    var offlineFailures = 0
    for service in services + others {
      let before = (failures: failures.count, waiting: waiting.count)
      let outcome = rolloutOutcome(of: service, awaiting: watch?.rollouts[service.id])
      let offline = noteOfflineSlots(of: service)
      let paused = awaitsOnlyReplicas || now < since + Self.placementGrace ? nil : view.pausedUpdate(of: service)
      if let problem = offline.flatMap({ failure(of: $0) }) ?? paused {
        failures.append(problem)
        offlineFailures += 1
      } else if let (name, nodes) = offline?.waiting {
        waiting.append(Problem(name: name, message: "waits: \(Self.areDown(nodes.map(\.id)))"))
      } else if offline?.isOutOfSight == true {
        // The note says all that is known.
      } else if awaitsOnlyReplicas {
        judgeReplicas(of: service)
      } else if isOptional(service), StartGate.hasFailed(service, in: view) {
        let name = service.spec.name
        notes.append("the optional dependency \(name) has failed; see 'warren service ps \(name)'")
      } else if service.isMeantToRun, let step = view.currentStep(of: service) {
        judge(step: step)
      } else {
        judge(service, outcome, isDeclared: ids.contains(service.id))
      }
      if failures.count == before.failures { judgeStart(of: service, isWaiting: waiting.count > before.waiting) }
      if failures.count > before.failures { failed.insert(service.spec.name) }
      // With `untilStarted`, show progress only for slow waits: a rollout, or a dependency's health or completion.
      let mayWaitLong = !Set(service.spec.startsAfter).isSubset(of: service.spec.startsAfterStart)
      let showsProgress = !untilStarted || outcome != nil || mayWaitLong || !onlyStarting.contains(service.spec.name)
      guard watch != nil, showsProgress else { continue }
      let tasks = awaitsOnlyReplicas ? replicaTasks(of: service) : currentTasks(of: service)
      let settled = tasks.filter { settledAt($0, of: service) != nil }
      let hasSucceeded = before == (failures.count, waiting.count)
      // With `isLenient`, a rollout's first failure ends the wait and already quotes the log, so do not show it twice.
      let showsLogs = !isLenient || outcome == nil
      progress.append(
        DeployProgress(
          of: service, outcome, settled: settled, hasSucceeded: hasSucceeded, showsLogs: showsLogs,
          reportsStartFailures: !isLenient || outcome != nil, in: view))
    }
    for server in (watch?.servers ?? [:]).keys.sorted().compactMap(view.service) { judgeRecovery(of: server) }
    let blockers = (services + others).flatMap { StartGate.blockers(of: $0, in: view) }
    let canOthersSucceed = !waiting.isEmpty && failed.isDisjoint(with: blockers)
    keepsWaiting = (isLenient || offlineFailures > 0 && offlineFailures == failures.count) && canOthersSucceed
  }

  /// Names the nodes that are down and have a part of the service. Nil if the service is not meant to run.
  private mutating func noteOfflineSlots(of service: ClusterService) -> OfflineSlots? {
    guard !service.deleting, !service.control.isStopped else { return nil }
    // A task that has reported since the wait began is a new one, and has not proved itself.
    let slots = OfflineSlots(of: service, in: view, now: now) { [since, awaitsOnlyReplicas] in
      awaitsOnlyReplicas ? $0.status.isUp : $0.hasRun && $0.meta.updatedAt <= since
    }
    outOfReach.formUnion(slots.unchanged.map(\.id))
    guard slots.waiting == nil else { return slots }
    let name = service.spec.name
    if !slots.skippedNodes.isEmpty {
      notes.append("\(name): \(Self.getsItLater(slots.skippedNodes))")
    } else if !slots.unchanged.isEmpty || service.spec.mode == .global && !slots.currentNodes.isEmpty {
      notes.append("\(name): \(Self.areDown(slots.currentNodes)), so it may not run there; nothing there has to change")
    }
    return slots
  }

  private func failure(of offline: OfflineSlots) -> Problem? {
    guard let (name, nodes) = offline.waiting, now >= since + Self.placementGrace,
      !waitsForNodes || !nodes.contains(where: \.isRebooting), !view.isFailingOver(from: nodes.map(\.id))
    else { return nil }
    let message = "cannot be brought up to date; \(Self.getsItLater(nodes.map(\.id)))"
    return Problem(name: name, message: message, isOwnWords: true)
  }

  private func rolloutOutcome(of service: ClusterService, awaiting awaited: Rollout?) -> RolloutOutcome? {
    guard let watch, let awaited, let current = service.rollout, !service.control.isStopped, !service.deleting
    else { return nil }
    return RolloutOutcome(of: awaited, current: current, service: service.spec.name, wayBack: watch.wayBack)
  }

  private mutating func judge(_ service: ClusterService, _ outcome: RolloutOutcome?, isDeclared: Bool) {
    let name = service.spec.name
    let tasks = currentTasks(of: service)
    let unsettled = tasks.first { settledAt($0, of: service) == nil }
    // If the caller is not waiting for this rollout, consider it only while one of the service's tasks is not up.
    let relevant = outcome ?? rolloutOutcome(of: service, awaiting: unsettled == nil ? nil : service.rollout)
    guard let rollout = service.rollout, let relevant else { return judgeTasks(of: service) }
    if let text = relevant.failure {
      failures.append(
        Problem(name: rollout.failedTaskName, message: text, lastLines: rollout.lastLines, isComplete: true))
    } else if rollout.state == .promoted, let task = tasks.first(where: { $0.isStandby || $0.status.isStandby }) {
      waiting.append(Problem(name: task.displayName, message: "has not taken over yet"))
    } else if rollout.promotedAt != nil, !isDeclared,
      let task = tasks.first(where: { view.isOnDownNode($0) ? !$0.status.isUp : settledAt($0, of: service) == nil })
    {
      // After a blue-green promotion the rollout no longer monitors its tasks, so wait here until they are stable. A
      // task that keeps crashing appears to be up between its crashes.
      waiting.append(Problem(name: task.displayName, message: task.delayText, lastLines: task.lastLines))
    } else if outcome == nil || isDeclared && (!isLenient || jobs.contains(name)) {
      judgeTasks(of: service)
    } else if rollout.state == .running {
      waiting.append(Problem(name: unsettled?.displayName ?? name, message: unsettled?.delayText ?? "is being updated"))
    } else if rollout.failures > 0 {
      let count = rollout.failures == 1 ? "1 new task" : "\(rollout.failures) new tasks"
      notes.append("\(count) of \(name) failed, which its policy tolerates; see 'warren service ps \(name)'")
    }
  }

  /// Whether the command only starts the service, and another one goes on without it. Compose then only warns.
  private func isOptional(_ service: ClusterService) -> Bool {
    let name = service.spec.name
    return watch?.optional.contains(name) == true
      || onlyStarting.contains(name) && currentTasks(of: service).contains(where: \.hasRun)
        && services.contains { $0.spec.startsAfterOptional.contains(name) }
  }

  private mutating func judge(step: ClusterTask) {
    if let reason = step.stepFailure ?? placementFailure(of: step) {
      let message = "was not started; \(reason); correct that and deploy again"
      failures.append(Problem(name: step.serviceName, message: message, lastLines: step.lastLines, isOwnWords: true))
    } else {
      waiting.append(Problem(name: step.serviceName, message: "runs its pre_start steps"))
    }
  }

  /// Applies the extra checks of `stack update` to the service's new tasks. The ordinary checks would accept a server
  /// that has exited with status 0, or that no longer listens on its port.
  private mutating func judgeStart(of service: ClusterService, isWaiting: Bool) {
    guard let watch, !service.control.isStopped else { return }
    var closed: Problem?
    for task in currentTasks(of: service) {
      var problem = Problem(name: task.displayName, message: "", lastLines: task.lastLines, isOwnWords: true)
      if task.status.state == .complete, watch.servers[service.id] != nil {
        problem.message = "exited with 0, although it has been a server"
        return failures.append(problem)
      }
      guard task.status.state == .running else { continue }
      let isLate = watch.patience.map { task.ranFrom + $0 <= now } ?? false
      if isLate, task.status.health?.state == .unhealthy {
        return failures.append(Problem(name: task.displayName, message: task.delayText, lastLines: task.lastLines))
      }
      guard let port = watch.closedPorts(of: task).min() else { continue }
      problem.message = "does not listen on port \(port), as it did before"
      if isLate { return failures.append(problem) }
      closed = closed ?? problem
    }
    if let closed, !isWaiting { waiting.append(closed) }
  }

  private mutating func judgeRecovery(of server: ClusterService) {
    let tasks = view.wantedTasks(of: server).filter { $0.status.state != .complete && !view.isOnDownNode($0) }
    guard !server.control.isStopped, !server.deleting, let task = tasks.first(where: { !$0.isServing }) else { return }
    recovering.append(
      Problem(name: task.displayName, message: "is no longer healthy", lastLines: task.lastLines, isOwnWords: true))
  }

  /// Whether the service still has to be scaled down, or has a retired task that has yet to stop.
  private func hasSurplus(_ service: ClusterService) -> Bool {
    if Set(currentTasks(of: service).map(\.slot)).count > service.spec.mode.replicas ?? 1 { return true }
    return view.placedTasks(of: service).contains { !$0.isMeantToRun && !view.isOnDownNode($0) }
  }

  private mutating func judgeTasks(of service: ClusterService) {
    let name = service.spec.name
    let tasks = currentTasks(of: service)
    let unsettled = tasks.filter { settledAt($0, of: service) == nil }
    notes += tasks.compactMap(\.rerunNote).prefix(1)
    let awaitsRollout = service.rollout?.state == .running && !(skipsMonitor && service.isOnlyMonitored(in: view))
    if service.deleting {
      failures.append(Problem(name: name, message: Self.deleted))
    } else if service.control.isStopped, !service.control.isOnlyCreated || tasks.contains(where: \.isPlaced) {
      judgeControl(of: service)
    } else if let problem = unsettled.compactMap({ failure(of: $0, of: service) }).first {
      failures.append(problem)
    } else if !jobs.contains(name), tasks.contains(where: \.hasEndedInsteadOfServing),
      let waiter = services.first(where: { StartGate.blockers(of: $0, in: view).contains(name) })
    {
      let message = "exited with 0, but \(waiter.spec.name) needs it healthy; see 'warren service logs \(name)'"
      failures.append(Problem(name: name, message: message))
    } else if let task = unsettled.first {
      waiting.append(Problem(name: task.displayName, message: task.delayText, lastLines: task.lastLines))
    } else if ControlOrder.tasksBehindControl(of: service, in: view).contains(where: { !view.isOnDownNode($0) }) {
      judgeControl(of: service)
    } else if service.waitsToStart || awaitsRollout {
      waiting.append(Problem(name: name, message: "has not started all of its tasks yet"))
    } else if service.spec.schedule != nil {
      // A scheduled job counts as deployed once it waits for its next run.
      return
    } else if tasks.isEmpty, service.spec.mode == .global, isOverdue(service.meta) {
      failures.append(Problem(name: name, message: "fits no node; check its constraints, \(Self.waitHint)"))
    } else if !service.isRolling, tasks.count < service.spec.mode.replicas ?? 1 {
      waiting.append(Problem(name: name, message: "has not started all of its tasks yet"))
    } else if watch != nil, !untilStarted, hasSurplus(service) {
      waiting.append(Problem(name: name, message: "has not stopped its surplus tasks yet"))
    } else if onlyStarting.isEmpty, !isLenient, !jobs.contains(name),
      tasks.contains(where: { $0.status.state == .complete })
    {
      notes.append("\(name) has ended with status 0; 'warren service update \(name) --force' runs it again")
    }
  }

  /// Checks only that each slot has a task that is up. The command did not change the template, so a failing rollout,
  /// hook or health check is not a failure here. A task that has used up its restart attempts is one.
  private mutating func judgeReplicas(of service: ClusterService) {
    let name = service.spec.name
    let replicas = service.spec.mode.replicas
    let tasks = replicaTasks(of: service)
    let unsettled = tasks.filter { settledAt($0, of: service) == nil }
    let slots = Set(tasks.map(\.displayName)).count
    // During a scale-down, ignore failed tasks: their slots may be about to be removed.
    let isScalingDown = replicas.map { slots > $0 } ?? false
    if service.deleting {
      failures.append(Problem(name: name, message: Self.deleted))
    } else if service.control.isStopped || service.scheduleState.nextRunAt != nil {
      return
    } else if !isScalingDown, let task = unsettled.first(where: { $0.status.state == .failed }) {
      failures.append(Problem(name: task.displayName, message: task.givenUpText, lastLines: task.lastLines))
    } else if let task = unsettled.first {
      waiting.append(Problem(name: task.displayName, message: task.delayText, lastLines: task.lastLines))
    } else if slots < replicas ?? 1 {
      waiting.append(Problem(name: name, message: reasonForMissingTasks(of: service)))
    } else if hasSurplus(service) {
      waiting.append(Problem(name: name, message: "has not stopped its surplus tasks yet"))
    }
  }

  private func reasonForMissingTasks(of service: ClusterService) -> String {
    let blockers = StartGate.blockers(of: service, in: view)
    if !blockers.isEmpty { return "starts after \(blockers.joined(separator: ", "))" }
    return service.spec.mode == .global ? "fits no node yet" : "has not started all of its tasks yet"
  }

  /// The tasks that should run, from all revisions. If a slot has a task that is up, only that task's revision counts.
  private func replicaTasks(of service: ClusterService) -> [ClusterTask] {
    let wanted = view.wantedTasks(of: service).filter { $0.slot > 0 || !view.isOnDownNode($0) }
      .sorted { ($0.slot, $0.id) < ($1.slot, $1.id) }
    if wanted.allSatisfy({ $0.revision == service.revision }) { return wanted }
    let serving = wanted.filter { !$0.isStandby && settledAt($0, of: service) != nil }
    let revisions = Dictionary(serving.map { ($0.displayName, $0.revision) }) { $1 }
    return wanted.filter { revisions[$0.displayName, default: $0.revision] == $0.revision }
  }

  private mutating func judgeControl(of service: ClusterService) {
    let behind = ControlOrder.tasksBehindControl(of: service, in: view)
    if let task = behind.first(where: { !view.isOnDownNode($0) }) {
      let step = service.control.isStopped ? "stopped" : "started again"
      waiting.append(Problem(name: task.displayName, message: "has not \(step) yet"))
    } else if let task = behind.first, let node = task.nodeID {
      let message = "may still run; node \(node) is down; it stops when that node is back"
      failures.append(Problem(name: task.displayName, message: message))
    }
  }

  /// The current revision's tasks. Like a rollout, this skips a global service's tasks on nodes that are down.
  private func currentTasks(of service: ClusterService) -> [ClusterTask] {
    view.wantedTasks(of: service).filter { $0.revision == service.revision && ($0.slot > 0 || !view.isOnDownNode($0)) }
      .sorted { ($0.slot, $0.id) < ($1.slot, $1.id) }
  }

  /// Whether the lack of a node is a failure by now. `mayMakeRoom` comes last, because it reads every task.
  private func isOverdue(_ meta: Meta) -> Bool {
    !waitsForNodes && now >= max(since, meta.updatedAt) + Self.placementGrace && !view.mayMakeRoom
  }

  /// The time from which the task counts as up: when it became healthy, completed, or outlasted its monitor period.
  private func settledAt(_ task: ClusterTask, of service: ClusterService) -> Timestamp? {
    if task.status.state == .complete || outOfReach.contains(task.id) { return task.meta.updatedAt }
    if onlyStarting.contains(service.spec.name), task.hasRun, !view.isOnDownNode(task) { return task.meta.updatedAt }
    guard task.status.isUp, !jobs.contains(service.spec.name) else { return nil }
    // With `awaitsOnlyReplicas`, accept a replica on a down node, or it would block the others' scaling or failover.
    if !awaitsOnlyReplicas, task.awaitsPostStart || view.isOnDownNode(task) { return nil }
    // A passed check is not enough after a crash, since a crash-looping container may pass the check between crashes.
    if task.readinessCheck != nil, task.status.lastExit?.isOwnFault != true { return task.meta.updatedAt }
    // A short monitor time suffices, because a container that cannot run usually exits at once.
    let shortMonitor: Duration = task.status.attempt == 0 ? .milliseconds(30) : .seconds(5)
    let due = task.ranFrom + (isLenient || skipsMonitor ? shortMonitor : service.rolloutPolicy.monitor)
    return due <= now ? due : nil
  }

  private static let waitHint = "or wait for a node with --timeout"
  private static let deleted = "was deleted meanwhile; see 'warren events'"

  private func failure(of task: ClusterTask, of service: ClusterService) -> Problem? {
    let message = placementFailure(of: task) ?? containerFailure(of: task, of: service)
    return message.map { Problem(name: task.displayName, message: $0, lastLines: task.lastLines) }
  }

  private func placementFailure(of task: ClusterTask) -> String? {
    guard task.status.state == .pending, isOverdue(task.meta) else { return nil }
    if view.service(named: task.spec.networkOf)?.waitsToStart == true { return nil }
    return "fits no node; \(task.status.message); correct that, \(Self.waitHint)"
  }

  private func containerFailure(of task: ClusterTask, of service: ClusterService) -> String? {
    let status = task.status
    if let health = status.health, health.state == .unhealthy, health.lacksProgram {
      return "has a health check that cannot run; \(health.output); correct the check and deploy again"
    }
    // During a rollout, leave the failure of a new task to the rollout's own policy.
    if service.isRolling, task.provenAt == nil { return nil }
    if status.state == .failed { return task.givenUpText }
    if !status.postStartFailure.isEmpty {
      return "runs, but \(status.postStartFailure); correct the hook, or \(task.retryHint)"
    }
    guard !isLenient, task.keepsFailing, task.meta.updatedAt > since else { return nil }
    if task.couldNotStart { return "cannot start; \(status.message.withoutFullStop); correct that and deploy again" }
    if mayHaveLackedAnother(task, of: service) { return nil }
    return "keeps exiting; \(status.message), after \(status.attempt) attempts; \(task.rerunNote ?? task.logsHint)"
  }

  /// Whether the task may have failed only because another service was not up yet. That service is either a declared
  /// dependency, or any service that was still pulling its image.
  private func mayHaveLackedAnother(_ task: ClusterTask, of service: ClusterService) -> Bool {
    let needed = services.filter { service.spec.startsAfter.contains($0.spec.name) }.flatMap(currentTasks)
    if needed.allSatisfy({ $0.readinessCheck == nil }),
      needed.contains(where: { $0.status.isUp && $0.ranFrom + Self.uncheckedStart > task.meta.updatedAt })
    {
      return true
    }
    return services.contains { other in
      if other.id == service.id { return false }
      let tasks = currentTasks(of: other)
      guard service.spec.startsAfter.contains(other.spec.name) else {
        return tasks.contains { $0.status.state == .preparing && $0.status.attempt == 0 && !view.isOnDownNode($0) }
      }
      // Do not blame a dependency that is unhealthy. It is past its start period, and its health check may be failing
      // because it needs this task.
      return tasks.contains {
        $0.status.health?.state != .unhealthy && settledAt($0, of: other).map { $0 > task.meta.updatedAt } ?? true
      }
    }
  }
}

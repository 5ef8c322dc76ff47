import ClusterModel
import ClusterStore
import Testing
import WarrenProto

@testable import ManagerTestKit
@testable import Stacks

/// A stack that follows Compose, on one node, in virtual time.
@Suite struct DeployVerdictTests {
  private var cluster = SimulatedCluster(seed: 1)
  private var since: Timestamp
  private var watch: DeployVerdict.Watch?

  init() throws {
    since = cluster.now
    try cluster.addNode("n1")
  }

  private mutating func add(
    _ name: String, checked: Bool = false, _ edit: (inout ServiceSpec) -> Void = { _ in }
  ) throws {
    var spec = ServiceSpec(name: name, task: TaskSpec(container: ContainerSpec(image: name)))
    spec.labels[ServiceSpec.stackLabel] = "shop"
    spec.task.container.options.keepsFiles = true
    spec.update.order = .stopFirst
    if checked {
      spec.task.readiness = HealthCheck(.exec(["true"]))
      spec.task.liveness = spec.task.readiness
      spec.task.liveness?.waitsForFirstSuccess = true
    }
    edit(&spec)
    try cluster.update { try $0.put(ClusterService(id: ServiceID(name), spec: spec)) }
    try cluster.work()
  }

  private mutating func addWeb(after name: String) throws {
    try add("web") {
      $0.startsAfter = [name]
      $0.startsAfterStart = [name]
    }
  }

  private func task(_ name: String) -> ClusterTask? {
    cluster.view.tasks(ofService: ServiceID(name)).first { !$0.status.state.isTerminal }
  }

  private mutating func report(_ name: String, _ edit: (inout TaskStatus) -> Void) throws {
    let task = try #require(self.task(name))
    var status = task.status
    edit(&status)
    try cluster.report(task, status, from: "n1")
    try cluster.work()
  }

  private mutating func run(_ name: String, _ health: TaskHealth.State? = nil, output: String = "") throws {
    try report(name) {
      $0.state = .running
      $0.health = health.map { TaskHealth(state: $0, isReady: $0 == .healthy, output: output) }
    }
  }

  private mutating func crash(
    _ name: String, times: Int = 1, cause: ClusterModel.ExitStatus.Cause = .exited, reason: String = "exited with 1"
  ) throws {
    for _ in 0..<times {
      try cluster.advance(.seconds(2))
      try report(name) {
        $0.state = .waiting
        $0.attempt += 1
        $0.message = reason
        $0.lastExit = ExitStatus(code: 1, cause: cause, reason: reason, at: .epoch)
        $0.lastExit?.lastLines = ["no password"]
      }
    }
  }

  private mutating func redeploy() throws {
    for var service in cluster.services {
      service.update(to: service.spec.task, force: true, at: cluster.now)
      try cluster.update { try $0.put(service) }
    }
    try cluster.work()
  }

  private func verdict(waitsForNodes: Bool = false) -> DeployVerdict {
    DeployVerdict(
      of: cluster.services.map(\.id), in: cluster.view, since: since, now: cluster.now, waitsForNodes: waitsForNodes,
      watch: watch)
  }

  private var outcome: String { verdict().failures.isEmpty ? verdict().waiting.isEmpty ? "ok" : "waits" : "fails" }

  @Test mutating func aTaskWithoutAHealthCheckCountsAsUpOnlyAfterTheMonitorPeriod() throws {
    try add("web")
    try run("web")
    try cluster.advance(.seconds(4))
    #expect(outcome == "waits")
    try cluster.advance(.seconds(1))
    #expect(outcome == "ok")
  }

  private mutating func watchUpdate(of servers: [String: Set<UInt16>]) {
    watch = DeployVerdict.Watch()
    watch?.patience = .seconds(180)
    for (name, ports) in servers { watch?.servers[ServiceID(name)] = ports }
  }

  @Test mutating func anUpdatedTaskWithoutAHealthCheckMustListenOnTheSamePortsAsBefore() throws {
    try add("web")
    try run("web")
    watchUpdate(of: ["web": [80, 443]])
    let web = try #require(task("web")).id
    watch?.listening[web] = [80]
    try cluster.advance(.seconds(179))
    #expect(outcome == "waits")
    try cluster.advance(.seconds(1))
    #expect(verdict().failures.map(\.message) == ["does not listen on port 443, as it did before"])
    watch?.listening[web] = [80, 443, 9000]
    #expect(outcome == "ok")
  }

  @Test mutating func anUpdateFailsIfAServerExitsEvenWithCodeZero() throws {
    try add("web")
    try run("web")
    try report("web") { $0.state = .complete }
    #expect(outcome == "ok")
    watchUpdate(of: ["web": []])
    #expect(outcome == "fails")
  }

  @Test mutating func aRolloutWaitsForItsConfiguredTimeoutBeforeRollingBack() throws {
    try add("web", checked: true) { $0.update.failureAction = .rollback }
    try run("web", .healthy)
    try redeploy()
    var service = try #require(cluster.services.first)
    service.rollout?.patience = .seconds(180)
    try cluster.update { try $0.put(service) }
    try report("web") { $0.state = .shutdown }
    try run("web", .unhealthy, output: "refused")
    watchUpdate(of: ["web": []])
    try cluster.advance(.seconds(179))
    #expect(outcome == "waits" && cluster.services.first?.rollout?.kind == .update)
    try cluster.advance(.seconds(1))
    #expect(cluster.services.first?.rollout?.kind == .rollback)
  }

  @Test mutating func aHealthyTaskIsReportedAsRecoveringIfItsLastHealthCheckFailed() throws {
    try add("web", checked: true)
    try run("web", .healthy, output: "refused")
    watchUpdate(of: ["web": []])
    #expect(outcome == "ok" && verdict().recovering.count == 1)
    try run("web", .healthy)
    #expect(verdict().recovering.isEmpty)
  }

  private mutating func control(_ action: ServiceControl.Action) throws {
    let now = cluster.now
    for service in cluster.services {
      try cluster.update { try ControlRules.control(service, action, grace: nil, now: now, in: &$0) }
    }
    cluster.loseLeader()
    try cluster.work()
  }

  private mutating func followControl(_ name: String) throws {
    let control = try #require(task(name)).control
    try report(name) {
      $0.attempt += 1
      $0.state = control.isStopped ? .waiting : .running
      $0.isStopped = control.isStopped
      $0.controlGeneration = control.generation
    }
  }

  @Test mutating func aDependencyStopsLastAndStartsFirst() throws {
    try add("db")
    try addWeb(after: "db")
    try run("db")
    try run("web")
    try control(.stop)
    #expect(task("web")?.control.isStopped == true && task("db")?.control.isStopped == false)
    try followControl("web")
    #expect(outcome == "waits")
    try followControl("db")
    #expect(outcome == "ok")
    try control(.start)
    #expect(task("web")?.control.isStopped == true && task("db")?.control.isStopped == false)
    try followControl("db")
    #expect(task("web")?.control.isStopped == false)
  }

  @Test mutating func stoppingAServiceFailsWhileItsNodeIsDown() throws {
    try add("db")
    try run("db")
    try cluster.loseNode("n1", stored: true)
    try control(.stop)
    #expect(outcome == "fails")
  }

  @Test(arguments: [TaskState.complete, .failed], [RestartPolicy.Condition.onFailure, .none])
  mutating func aDeployRerunsExitedTasksButNotFinishedJobs(state: TaskState, restart: RestartPolicy.Condition) throws {
    try add("web") { $0.task.restart.condition = restart }
    try report("web") { $0.state = state }
    let service = cluster.services[0]
    try cluster.update { try ControlRules.startEndedTasks(of: service, now: .epoch, in: &$0) }
    try cluster.work()
    #expect((task("web") == nil) == (state == .complete && restart == .none))
  }

  private mutating func startWatching(isLenient: Bool = false) {
    var watch = DeployVerdict.Watch()
    watch.isLenient = isLenient
    watch.wayBack = "undo"
    for service in cluster.services { watch.rollouts[service.id] = service.rollout }
    self.watch = watch
  }

  @Test(arguments: [false, true])
  mutating func waitingForARolloutFailsIfTheRolloutIsPaused(isLenient: Bool) throws {
    try add("db")
    try run("db")
    try redeploy()
    startWatching(isLenient: isLenient)
    #expect(outcome == "waits" && verdict().progress.map(\.wire.verb) == ["updated"])
    try report("db") { $0.state = .shutdown }
    try crash("db", times: 8)
    let failure = try #require(verdict().failures.first)
    let advice = "undo with 'undo'; or, once the cause is gone, resume with 'warren service resume db'"
    #expect(failure.message.hasPrefix("the update of db is paused") && failure.message.hasSuffix(advice))
    #expect(failure.name == "db.1" && failure.lastLines == ["no password"])
    watch = nil
    #expect(outcome == "waits", "without a watch, no rollout is judged")
  }

  @Test mutating func waitingForARolloutFailsIfANewerRolloutReplacesIt() throws {
    try add("db")
    try run("db")
    try redeploy()
    startWatching()
    try redeploy()
    #expect(verdict().failures.first?.message.contains("took over") == true)
  }

  @Test mutating func aWatchedDeployWaitsUntilSurplusTasksHaveStopped() throws {
    try add("web")
    try run("web")
    startWatching()
    var service = cluster.services[0]
    service.spec.mode = .replicated(replicas: 0)
    try cluster.update { try $0.put(service) }
    try cluster.work()
    #expect(outcome == "waits")
    try report("web") { $0.state = .shutdown }
    #expect(outcome == "ok")
  }

  @Test mutating func waitingForADeployInLenientModeContinuesAfterTasksCrashOrFail() throws {
    try add("db")
    try add("web")
    startWatching(isLenient: true)
    try crash("db", times: 8)
    #expect(outcome == "waits")
    #expect(verdict().progress.flatMap(\.wire.setbacks).map(\.lastLines) == [["no password"]])
    try report("db") { $0.state = .failed }
    #expect(outcome == "fails" && verdict().keepsWaiting)
    try run("web")
    try cluster.advance(.seconds(1))
    #expect(outcome == "fails" && !verdict().keepsWaiting)
  }

  @Test mutating func aFailedUpdateHoldsBackTheUpdatesOfItsDependants() throws {
    try add("db")
    try add("web") { $0.startsAfter = ["db"] }
    try run("db")
    try cluster.advance(.seconds(5))
    try cluster.work()
    try run("web")
    try redeploy()
    try report("db") { $0.state = .shutdown }
    try crash("db", times: 8)
    #expect(cluster.services[0].rollout?.state == .paused && task("web")?.desiredState == .running)
  }

  @Test mutating func aDeployToleratesCrashesWhileADependencyWithoutAHealthCheckMayBeStarting() throws {
    try add("db")
    try addWeb(after: "db")
    try run("db")
    try crash("web", times: 6)
    #expect(outcome == "waits")
    try cluster.advance(DeployVerdict.uncheckedStart)
    try crash("web")
    #expect(outcome == "fails")
  }

  @Test mutating func aDependencyWithoutAHealthCheckIsHealthyOnlyOnceItHasStayedUp() throws {
    try add("db")
    try add("web") { $0.startsAfter = ["db"] }
    try run("db")
    try crash("db")
    try run("db")
    #expect(task("web") == nil)
    try cluster.advance(.seconds(5))
    try cluster.work()
    #expect(task("web") != nil)
  }

  @Test(arguments: [true, false]) mutating func aServiceStartsWithoutAnOptionalDependencyThatFails(isJob: Bool) throws {
    try add("db", checked: !isJob) { $0.task.restart.condition = .none }
    try add("web") {
      $0.startsAfter = ["db"]
      $0.startsAfterOptional = ["db"]
      $0.startsAfterCompletion = isJob ? ["db"] : []
    }
    try run("db", isJob ? nil : .starting)
    #expect(task("web") == nil)
    if isJob { try report("db") { $0.state = .failed } } else { try run("db", .unhealthy) }
    #expect(task("web") != nil)
  }

  @Test mutating func aDeployFailsWhenADependencyExitsInsteadOfBecomingHealthy() throws {
    try add("db", checked: true)
    try add("web") { $0.startsAfter = ["db"] }
    try report("db") { $0.state = .complete }
    #expect(task("web") == nil && outcome == "fails")
  }

  @Test mutating func aCrashLoopFailsTheDeployWithTheContainersLastLines() throws {
    try add("db")
    try crash("db", times: 2)
    #expect(outcome == "waits")
    try crash("db", times: 6)
    #expect(verdict().failures.map(\.lastLines) == [["no password"]])
  }

  @Test mutating func failuresFromBeforeADeployDoNotFailIt() throws {
    try add("db")
    try crash("db", times: 2, cause: .couldNotStart, reason: "could not start: no such image")
    #expect(outcome == "fails")
    since = cluster.now
    #expect(outcome == "waits")
  }

  @Test mutating func crashesDoNotFailADeployWhileADependencyIsStarting() throws {
    try add("db", checked: true)
    try addWeb(after: "db")
    #expect(task("web") == nil)
    try run("db", .starting)
    try crash("web", times: 6)
    try cluster.advance(.seconds(1))
    try run("db", .healthy)
    #expect(outcome == "waits")
    try crash("web")
    #expect(outcome == "fails")
  }

  @Test mutating func aDeployWaitsForAnUnhealthyTaskUnlessItsHealthCheckCannotRun() throws {
    try add("db", checked: true)
    try run("db", .unhealthy, output: "exited with 1: server returned 404 not found")
    #expect(outcome == "waits")
    try run("db", .unhealthy, output: "exited with 1: /bin/sh: 1: curl: not found")
    #expect(outcome == "fails")
  }

  @Test(arguments: [ServiceSpec.Mode.global, .replicated(replicas: 1)])
  mutating func aDeployFailsIfAServiceFitsNoNodeUnlessItWasAskedToWaitForNodes(_ mode: ServiceSpec.Mode) throws {
    try add("web") {
      $0.mode = mode
      $0.task.placement.constraints = ["node.labels.zone==a"]
    }
    #expect(outcome == "waits")
    try cluster.advance(DeployVerdict.placementGrace)
    #expect(outcome == "fails" && verdict(waitsForNodes: true).failures.isEmpty)
  }

  @Test mutating func anUpdateWaitsForADependencyThatIsSlowToBecomeHealthy() throws {
    try add("db", checked: true)
    try add("web") { $0.startsAfter = ["db"] }
    try run("db", .healthy)
    try run("web")
    try redeploy()
    try report("db") { $0.state = .shutdown }
    try run("db", .unhealthy)
    try cluster.advance(.seconds(90))
    #expect(cluster.services.allSatisfy { $0.rollout?.state == .running } && task("web")?.desiredState == .running)
    try run("db", .healthy)
    #expect(task("web")?.desiredState == .shutdown)
  }
}

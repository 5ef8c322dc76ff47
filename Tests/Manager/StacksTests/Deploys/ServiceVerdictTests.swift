import ClusterModel
import ClusterStore
import Testing
import WarrenProto

@testable import ManagerTestKit
@testable import Stacks

/// The verdicts that `service create`, `scale`, `update` and `promote` wait for, on one node, in virtual time.
@Suite struct ServiceVerdictTests {
  private var cluster = SimulatedCluster(seed: 1)
  private var watch = DeployVerdict.Watch()

  init() throws {
    watch.isLenient = true
    watch.awaitsOnlyReplicas = true
    try cluster.addNode("n1")
  }

  private mutating func create(_ name: String = "web", replicas: Int, _ edit: (inout ServiceSpec) -> Void = { _ in })
    throws
  {
    var spec = ServiceSpec(name: name, task: TaskSpec(container: ContainerSpec(image: name)))
    spec.mode = .replicated(replicas: replicas)
    edit(&spec)
    try cluster.update { try $0.put(ClusterService(id: ServiceID(name), spec: spec)) }
  }

  /// Stores a change of `web`, which the control loops have not seen yet.
  private mutating func change(_ edit: (inout ClusterService, Timestamp) throws -> Void) throws {
    var service = try #require(cluster.view.service("web"))
    try edit(&service, cluster.now)
    try cluster.update { try $0.put(service) }
  }

  private mutating func scale(to replicas: Int) throws {
    try change { service, _ in service.spec.mode = .replicated(replicas: replicas) }
  }

  private mutating func beginUpdate() throws {
    try change { service, now in service.update(to: service.spec.task, force: true, at: now) }
    try cluster.work()
  }

  private mutating func awaitRollout() {
    watch.awaitsOnlyReplicas = false
    watch.rollouts["web"] = cluster.view.service("web")?.rollout
  }

  private mutating func report(slot: Int, revision: UInt64 = 1, _ edit: (inout TaskStatus) -> Void) throws {
    try cluster.work()
    let found = cluster.view.tasks(ofService: "web").first {
      $0.slot == slot && $0.revision == revision && !$0.status.state.isTerminal
    }
    let task = try #require(found)
    var status = task.status
    edit(&status)
    try cluster.report(task, status, from: "n1")
    try cluster.work()
  }

  private mutating func run(slots: Int...) throws {
    for slot in slots { try report(slot: slot) { $0.state = .running } }
    try cluster.advance(.milliseconds(30))
  }

  private mutating func crash(slot: Int, revision: UInt64 = 1) throws {
    try report(slot: slot, revision: revision) {
      $0.state = .waiting
      $0.attempt += 1
      $0.message = "exited with 1"
      $0.lastExit = ExitStatus(code: 1, reason: "exited with 1", at: .epoch)
      $0.lastExit?.lastLines = ["no password"]
    }
  }

  private var verdict: DeployVerdict {
    DeployVerdict(
      of: watch.awaitsOnlyReplicas ? ["web"] : [], in: cluster.view, since: .epoch, now: cluster.now,
      waitsForNodes: false, watch: watch)
  }

  private var outcome: String { verdict.failures.isEmpty ? verdict.waiting.isEmpty ? "ok" : "waits" : "fails" }
  private var count: String { verdict.progress.map { "\($0.wire.done)/\($0.wire.total)" }.joined() }

  @Test mutating func creatingAServiceWaitsUntilEveryReplicaHasRunForAMoment() throws {
    try create(replicas: 2)
    #expect(outcome == "waits" && count == "0/2")
    try run(slots: 1)
    try report(slot: 2) { $0.state = .running }
    try cluster.advance(.milliseconds(29))
    #expect(outcome == "waits" && count == "1/2")
    try cluster.advance(.milliseconds(1))
    #expect(outcome == "ok" && count == "2/2")
    try scale(to: 3)
    #expect(outcome == "waits")
  }

  @Test mutating func aRestartedContainerCountsAsUpAfterFiveSecondsDespiteClockSkew() throws {
    try create(replicas: 1)
    try crash(slot: 1)
    #expect(outcome == "waits" && verdict.progress.flatMap(\.wire.setbacks).map(\.lastLines) == [["no password"]])
    let ahead = cluster.now + .seconds(4000)
    try report(slot: 1) {
      $0.state = .running
      $0.since = ahead
    }
    try cluster.advance(.seconds(4))
    #expect(outcome == "waits")
    try cluster.advance(.seconds(1))
    #expect(outcome == "ok")
  }

  @Test(arguments: [TaskState.complete, .failed])
  mutating func waitingForAServiceEndsWhenItsTaskCompletesOrFailsPermanently(state: TaskState) throws {
    try create(replicas: 1) { $0.task.restart.condition = .none }
    try report(slot: 1) { $0.state = state }
    #expect(outcome == (state == .complete ? "ok" : "fails"))
    #expect(verdict.failures.allSatisfy { $0.message.contains("allows no further attempt") } && verdict.notes.isEmpty)
  }

  @Test mutating func theDeployStatusNamesTheDependencyThatAServiceIsWaitingFor() throws {
    try create("db", replicas: 1)
    try create(replicas: 2) { $0.startsAfter = ["db"] }
    try cluster.work()
    #expect(verdict.waiting.map(\.message) == ["starts after db"])
    try scale(to: 0)
    #expect(outcome == "ok")
  }

  @Test(arguments: [ServiceSpec.Mode.global, .replicated(replicas: 2)])
  mutating func theDeployStatusOfAnUnschedulableServiceHasExactlyOneReason(mode: ServiceSpec.Mode) throws {
    try create(replicas: 0) {
      $0.mode = mode
      $0.task.placement.constraints = ["node.labels.zone==a"]
    }
    try cluster.work()
    try cluster.advance(.seconds(60))
    #expect(outcome == "waits" && verdict.waiting.count == 1)
    #expect(verdict.waiting.allSatisfy { $0.message.contains(mode == .global ? "fits no node yet" : "zone==a") })
  }

  @Test mutating func creatingAGlobalServiceWaitsForItsTasksToRun() throws {
    try create(replicas: 0) { $0.mode = .global }
    #expect(outcome == "waits")
    try run(slots: 0)
    #expect(outcome == "ok")
  }

  @Test mutating func scalingDownWaitsUntilTheSurplusHasStopped() throws {
    try create(replicas: 1)
    try run(slots: 1)
    try scale(to: 0)
    #expect(outcome == "waits")
    try cluster.work()
    #expect(outcome == "waits")
    try report(slot: 1) { $0.state = .shutdown }
    #expect(outcome == "ok")
  }

  @Test mutating func aScaleDownSucceedsEvenIfTheReplicaBeingRemovedHasFailed() throws {
    try create(replicas: 2) { $0.task.restart.condition = .none }
    try run(slots: 2)
    try report(slot: 1) { $0.state = .failed }
    try scale(to: 1)
    #expect(outcome == "waits")
    try cluster.work()
    #expect(outcome == "ok", "the managers choose which slot stays")
  }

  @Test mutating func twoTasksInOneSlotCountAsOneReplica() throws {
    try create(replicas: 1)
    try run(slots: 1)
    var twin = try #require(cluster.view.tasks(ofService: "web").first)
    twin.id = "twin"
    twin.meta = Meta()
    try cluster.update { try $0.put(twin) }
    try scale(to: 2)
    #expect(outcome == "waits" && count == "1/2")
  }

  @Test(arguments: [TaskState.preparing, .waiting, .failed])
  mutating func scalingSucceedsDuringAnUnfinishedUpdateIfTheOldTaskStillRuns(state: TaskState) throws {
    try create(replicas: 2)
    try run(slots: 1, 2)
    try beginUpdate()
    let slot = try #require(cluster.view.tasks(ofService: "web").first { $0.revision == 2 }).slot
    if state == .waiting {
      try crash(slot: slot, revision: 2)
    } else {
      try report(slot: slot, revision: 2) { $0.state = state }
    }
    #expect(outcome == "ok" && count == "2/2")
    try scale(to: 3)
    try cluster.work()
    #expect(outcome == "waits", "the new slot starts on the old revision")
    try run(slots: 3)
    #expect(outcome == "ok")
    try crash(slot: slot)
    #expect(outcome != "ok", "another slot's task does not stand in")
  }

  @Test mutating func scalingCountsAReplicaOnADownNodeIfItWasLastReportedAsRunning() throws {
    try create(replicas: 1) { $0.task.pin = true }
    try run(slots: 1)
    try cluster.loseNode("n1", stored: true)
    #expect(outcome == "ok")
    watch.awaitsOnlyReplicas = false
    let applied = DeployVerdict(
      of: ["web"], in: cluster.view, since: .epoch, now: cluster.now, waitsForNodes: false, watch: watch)
    #expect(applied.failures.first?.message.contains("node n1 is down") == true)
  }

  @Test mutating func creatingAScheduledJobSucceedsOnceItsNextRunIsPlanned() throws {
    try create(replicas: 1) { $0.schedule = JobSchedule("0 3 * * *") }
    #expect(outcome == "waits")
    try cluster.work()
    #expect(outcome == "ok" && count == "0/1")
  }

  @Test mutating func aFailedUpdateShowsTheTasksLogOnlyOnce() throws {
    try create(replicas: 1)
    try run(slots: 1)
    try beginUpdate()
    awaitRollout()
    try crash(slot: 1, revision: 2)
    #expect(verdict.failures.map(\.lastLines) == [["no password"]])
    #expect(verdict.progress.flatMap(\.wire.setbacks).map(\.lastLines) == [[]])
  }

  @Test mutating func aBlueGreenPromotionWaitsUntilTheNewTaskReceivesTraffic() throws {
    try create(replicas: 1) { $0.update.strategy = .blueGreen(keep: .seconds(300)) }
    try run(slots: 1)
    try beginUpdate()
    awaitRollout()
    try report(slot: 1, revision: 2) {
      $0.state = .running
      $0.isStandby = true
    }
    #expect(outcome == "waits")
    try cluster.advance(.seconds(5))
    #expect(outcome == "ok", "it is staged")
    try change { service, now in try service.promoteRollout(at: now) }
    #expect(outcome == "waits")
    try report(slot: 1, revision: 2) { $0.isStandby = false }
    #expect(outcome == "ok")
    try crash(slot: 1, revision: 2)
    #expect(outcome == "waits" && verdict.waiting.map(\.lastLines) == [["no password"]])
    try report(slot: 1, revision: 2) { $0.state = .running }
    try cluster.advance(.seconds(4))
    #expect(outcome == "waits", "it may crash again")
    try cluster.advance(.seconds(1))
    #expect(outcome == "ok")
  }

  /// Stops the slot's old task, and starts its new one.
  private mutating func replace(slot: Int) throws {
    try report(slot: slot) { $0.state = .shutdown }
    try report(slot: slot, revision: 2) { $0.state = .running }
    try cluster.advance(.milliseconds(30))
  }

  private var declaredVerdict: DeployVerdict {
    DeployVerdict(of: ["web"], in: cluster.view, since: .epoch, now: cluster.now, waitsForNodes: false, watch: watch)
  }

  @Test mutating func `An update shows its monitor time, and only the last one can be skipped`() throws {
    try create(replicas: 2) { $0.update.order = .stopFirst }
    try run(slots: 1, 2)
    try beginUpdate()
    awaitRollout()
    watch.isLenient = false
    watch.skipsMonitor = true
    try replace(slot: 1)
    #expect(!declaredVerdict.waiting.isEmpty, "the second slot still runs the old revision")
    try cluster.advance(.seconds(5))
    #expect(!declaredVerdict.waiting.isEmpty, "the second slot is between its tasks")
    try replace(slot: 2)
    #expect(declaredVerdict.waiting.isEmpty && declaredVerdict.failures.isEmpty)
    #expect(cluster.view.service("web")?.rollout?.state == .running)

    watch.skipsMonitor = false
    #expect(declaredVerdict.progress.flatMap(\.wire.steps) == ["web.2: started; checking that it stays up for 5s"])
    watch.skipsMonitor = true
    try crash(slot: 2, revision: 2)
    #expect(declaredVerdict.failures.count == 1)
  }

  @Test mutating func `The last monitor time can be skipped while the old task still runs`() throws {
    try create(replicas: 1) { $0.update.order = .startFirst }
    try run(slots: 1)
    try beginUpdate()
    awaitRollout()
    watch.isLenient = false
    watch.skipsMonitor = true
    #expect(!declaredVerdict.waiting.isEmpty, "the new task has not started")
    try report(slot: 1, revision: 2) { $0.state = .running }
    try cluster.advance(.milliseconds(30))
    #expect(declaredVerdict.waiting.isEmpty && declaredVerdict.failures.isEmpty)
    #expect(cluster.view.tasks(ofService: "web").count(where: \.isMeantToRun) == 2)
  }

  @Test mutating func anUpdateThatToleratesFailuresReportsTheirCount() throws {
    try create(replicas: 1) { $0.update.failureAction = .proceed }
    try run(slots: 1)
    try beginUpdate()
    awaitRollout()
    try crash(slot: 1, revision: 2)
    #expect(outcome == "ok" && count == "1/1")
    #expect(verdict.notes == ["1 new task of web failed, which its policy tolerates; see 'warren service ps web'"])
  }

  @Test mutating func theProgressMessageOfARetriedTaskNamesItsLastFailure() throws {
    try create(replicas: 1)
    try crash(slot: 1)
    try report(slot: 1) {
      $0.state = .preparing
      $0.message = ""
    }
    #expect(verdict.waiting.map(\.message) == ["is preparing: before: exited with 1"])
  }

  @Test mutating func anUpdateOfAScheduledJobShowsItsProgressAsComplete() throws {
    try create(replicas: 1) { $0.schedule = JobSchedule("0 3 * * *") }
    try cluster.work()
    try beginUpdate()
    awaitRollout()
    #expect(outcome == "ok" && count == "1/1")
  }
}

import ClusterModel
import ClusterStore
import Testing

@testable import ManagerTestKit
@testable import Stacks

/// A job that runs every ten minutes, in virtual time from midnight.
@Suite struct ScheduleTests {
  private var cluster = SimulatedCluster(seed: 1)
  /// The scheduled time of every run that a worker has started.
  private var started: [Timestamp] = []
  private var hangs = false

  private var times: [String] { started.map { String($0.utc.suffix(5)) } }
  private var active: [ClusterTask] { cluster.view.runs(ofService: "job").filter { !$0.status.state.isTerminal } }

  init() throws {
    cluster.jump(to: try Timestamp(utc: "2027-10-31T00:00"))
    try cluster.addNode("n1")
    let spec = StackFixture.service("job") { $0.schedule = JobSchedule("*/10 * * * *") }
    try cluster.update { try $0.put(ClusterService(id: "job", spec: spec)) }
    try cluster.work()
  }

  private mutating func pass(minutes: Int) throws {
    for _ in 0..<minutes {
      try cluster.work()
      try cluster.advance(.seconds(60))
      #expect(active.count <= 1)
      for task in active {
        guard let node = task.nodeID, cluster.alive.contains(node) else { continue }
        if task.status.state == .assigned { started.append(try #require(task.run?.scheduledAt)) }
        let state: TaskState = task.desiredState != .running ? .shutdown : hangs ? .running : .complete
        try cluster.report(task, TaskStatus(state: state), from: node)
      }
    }
    try cluster.work()
  }

  private mutating func edit(_ change: (inout ClusterService) -> Void) throws {
    var service = try #require(cluster.view.service("job"))
    change(&service)
    try cluster.update { try $0.put(service) }
    try cluster.work()
  }

  private mutating func control(_ action: ServiceControl.Action) throws {
    let service = try #require(cluster.view.service("job"))
    try cluster.update { [now = cluster.now] in try ControlRules.control(service, action, grace: nil, now: now, in: &$0)
    }
  }

  @Test mutating func aJobRunsOncePerScheduledTimeDespiteLeaderChanges() throws {
    for _ in 0..<70 {
      cluster.loseLeader()
      try pass(minutes: 1)
    }
    #expect(times == ["00:10", "00:20", "00:30", "00:40", "00:50", "01:00", "01:10"])
    #expect(cluster.view.tasks.count == 5)
    let before = cluster.transactions
    try pass(minutes: 9)
    #expect(cluster.transactions == before)
  }

  @Test mutating func aJobRunsOnceInTheRepeatedHourAtTheEndOfSummerTime() throws {
    try edit {
      $0.spec.schedule = JobSchedule("30 2 * * *")
      $0.spec.schedule?.timeZone = "Europe/Berlin"
    }
    try pass(minutes: 65)
    cluster.loseLeader()
    try pass(minutes: 65)
    #expect(times == ["00:30"])
  }

  @Test mutating func aJobCatchesUpWithASingleRunAfterAClusterOutage() throws {
    cluster.jump(to: try Timestamp(utc: "2027-11-03T07:03"))
    cluster.loseLeader()
    try pass(minutes: 8)
    #expect(times == ["00:10", "07:10"])
  }

  @Test mutating func aJobCatchesUpWithASingleRunAfterItsNodeWasDown() throws {
    try cluster.loseNode("n1", stored: true)
    try pass(minutes: 45)
    try cluster.addNode("n1")
    try pass(minutes: 6)
    #expect(times == ["00:10", "00:50"])
  }

  @Test(arguments: ["2027-10-31T00:01", "1970-01-01T00:00"])
  mutating func aClockThatIsSetBackRepeatsNoScheduledRun(time: String) throws {
    try pass(minutes: 25)
    let right = cluster.now
    cluster.jump(to: try Timestamp(utc: time))
    try pass(minutes: 22)
    cluster.jump(to: right)
    try pass(minutes: 6)
    #expect(times == ["00:10", "00:20", "00:30"])
  }

  @Test mutating func scheduledRunsResumeAfterAClockThatWasYearsAheadIsCorrected() throws {
    let right = cluster.now
    cluster.jump(to: try Timestamp(utc: "2040-01-01T12:00"))
    try pass(minutes: 120)
    started = []
    cluster.jump(to: right)
    try pass(minutes: 30)
    #expect(times == ["00:20", "00:30"])
    #expect(cluster.view.tasks.contains { $0.run?.scheduledAt == started.last })
  }

  @Test(arguments: 1...5) mutating func randomClockJumpsNeverRepeatAScheduledRun(seed: UInt64) throws {
    var dice = SimulatedCluster(seed: seed)
    for _ in 0..<60 {
      cluster.jump(to: cluster.now + .seconds(dice.number(-3000..<4000)))
      if dice.number(0..<2) == 0 { cluster.loseLeader() }
      hangs = dice.number(0..<4) == 0
      try pass(minutes: dice.number(1..<12))
    }
    #expect(started.count > 10 && Set(started).count == started.count)
  }

  @Test mutating func aJobCatchesUpWithASingleRunAfterALongRunOverlapsSeveralScheduledTimes() throws {
    hangs = true
    try pass(minutes: 45)
    hangs = false
    try pass(minutes: 6)
    #expect(times == ["00:10", "00:20", "00:50"])
  }

  @Test(arguments: [0, 1200]) mutating func aJobStartsNoNewRunUntilItsRunOnALostNodeTimesOut(timeout: Int) throws {
    try edit { $0.spec.schedule?.timeout = .seconds(timeout) }
    hangs = true
    try pass(minutes: 10)
    try cluster.addNode("n2")
    try cluster.loseNode("n1", stored: true)
    try pass(minutes: 19)
    #expect(started.count == 1)
    try pass(minutes: 3)
    #expect(started.count == (timeout == 0 ? 1 : 2))
  }

  @Test mutating func aStoppedJobDoesNotRunAndSkipsItsMissedRunsWhenRestarted() throws {
    hangs = true
    try pass(minutes: 10)
    try control(.stop)
    try pass(minutes: 35)
    #expect(active.isEmpty)
    try control(.start)
    try pass(minutes: 6)
    #expect(times == ["00:10", "00:50"])
  }

  @Test mutating func updatingAJobNeitherStopsNorAwaitsItsActiveRun() throws {
    hangs = true
    try pass(minutes: 10)
    let now = cluster.now
    try edit { $0.update(to: TaskSpec(container: ContainerSpec(image: "app:2")), at: now) }
    #expect(active.map(\.desiredState) == [.running])
    let verdict = DeployVerdict(of: ["job"], in: cluster.view, since: now, now: now, waitsForNodes: false)
    #expect(verdict.failures.isEmpty && verdict.waiting.isEmpty)
    let web = StackFixture.service("web") { $0.startsAfter = ["job"] }
    #expect(StartGate.blockers(of: ClusterService(id: "web", spec: web), in: cluster.view).isEmpty)
  }

  @Test mutating func correctingTheConstraintsOfAJobLetsItsPendingRunStart() throws {
    let now = cluster.now
    try edit { $0.spec.task.placement.constraints = ["node.id==none"] }
    try pass(minutes: 12)
    try edit { $0.update(to: TaskSpec(container: ContainerSpec(image: "app:2")), at: now) }
    try pass(minutes: 1)
    #expect(times == ["00:10"])
  }

  @Test mutating func aJobsFirstRunWaitsForItsDependencies() throws {
    try cluster.update { try $0.put(ClusterService(id: "db", spec: StackFixture.service("db"))) }
    try edit {
      $0.spec.startsAfter = ["db"]
      $0.waitsToStart = true
    }
    try pass(minutes: 12)
    #expect(started.isEmpty)
    try cluster.report(try #require(cluster.view.tasks(ofService: "db").first), TaskStatus(state: .running), from: "n1")
    try pass(minutes: 1)
    #expect(times == ["00:10"])
  }

  @Test mutating func aDeletedJobIsRemovedOnlyAfterItsRunHasStopped() throws {
    hangs = true
    try pass(minutes: 10)
    try edit { $0.deleting = true }
    #expect(cluster.services.count == 1)
    try pass(minutes: 1)
    #expect(cluster.services.isEmpty && cluster.view.tasks.isEmpty)
  }
}

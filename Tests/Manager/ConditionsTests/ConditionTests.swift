import ClusterModel
import ClusterSecurity
import ClusterStore
import Consensus
import Crypto
import Raft
import Testing

@testable import Conditions
@testable import ManagerTestKit
@testable import NodeMembership

@Suite struct ConditionTests {
  private var site: AlertSite

  init() throws {
    site = try AlertSite()
    try site.deploy()
  }

  @Test mutating func aCrashLoopIsStillReportedWhileTheContainerRunsBetweenCrashes() throws {
    let start = site.cluster.now
    try site.crash(times: 3, after: 90)
    try site.pass(170)
    #expect(site.kinds == ["crash-loop"])
    #expect(site.conditions.first?.since == start + .seconds(90))
    #expect(site.conditions.first?.actions.map(\.kind) == [.logs])
    try site.pass(12)
    #expect(site.kinds.isEmpty)
  }

  @Test mutating func aCrashEveryQuarterOfAnHourIsACrashLoop() throws {
    try site.crash(times: 3, after: 900)
    #expect(site.kinds == ["crash-loop"])
    try site.pass(1900)
    #expect(site.kinds.isEmpty)
  }

  @Test mutating func rareCrashesAndCleanExitsAreNotACrashLoop() throws {
    try site.crash(times: 2, after: 602)
    #expect(site.kinds.isEmpty)
    try site.crash(times: 6, after: 30, code: 0, cause: .exited)
    #expect(site.kinds.isEmpty && site.messages.isEmpty)
    try site.crash(times: 3, after: 30, code: 0, cause: .unhealthy)
    #expect(site.kinds == ["unhealthy"])
  }

  @Test mutating func aSingleOutOfMemoryKillIsReported() throws {
    try site.crash(times: 1, code: 137, cause: .outOfMemory)
    try site.pass(700)
    #expect(site.messages == ["+out-of-memory", "-out-of-memory"])
  }

  @Test mutating func repeatedStartFailuresAndAFailedTaskEachRaiseACondition() throws {
    try site.crash(times: 3, code: -1, cause: .couldNotStart)
    #expect(site.kinds == ["cannot-start"])
    try site.report { $0.state = .failed }
    #expect(site.kinds == ["task-failed"])
  }

  @Test(arguments: [ServiceSpec.Mode.global, .replicated(replicas: 2)])
  mutating func aServiceThatFitsNoNodeIsReportedAsMissingReplicas(_ mode: ServiceSpec.Mode) throws {
    try site.deploy("gpu") {
      $0.mode = mode
      $0.task.placement.constraints = ["node.labels.gpu==yes"]
    }
    let start = site.cluster.now
    try site.pass(10)
    try site.cluster.addNode("n2", availability: .drain)
    try site.cluster.work()
    #expect(site.kinds == ["replicas-missing"])
    if mode != .global { #expect(site.conditions.first?.since == start) }
  }

  @Test mutating func aDownNodeRaisesOnlyOneCondition() throws {
    try site.deploy("db") { $0.task.container.mounts = [Mount(kind: .volume, source: "data", target: "/data")] }
    try site.cluster.addNode("n2")
    try site.lose("n1")
    #expect(site.conditions.map(\.summary) == ["node n1 is down; services down: db, web"])
    try site.run()
    #expect(site.conditions.map(\.summary) == ["node n1 is down; services down: db; moved to other nodes: web"])
    try site.cluster.removeNode("n1")
    try site.cluster.work()
    #expect(site.kinds == ["waiting-for-data"])
  }

  @Test mutating func aDownNodeSaysWhichServicesHaveNoReplicaLeft() throws {
    try site.cluster.addNode("n2")
    try site.deploy("agent") { $0.mode = .global }
    try site.lose("n1")
    #expect(site.conditions.map(\.summary) == ["node n1 is down; services down: web; missing replicas: agent"])
    try site.run()
    try site.lose("n2")
    #expect(site.conditions.map(\.summary).contains("node n2 is down; services down: agent, web"))
  }

  @Test(arguments: [(29, false), (31, true), (121, false)])
  mutating func anOverdueNodeRestartRaisesATemporaryCondition(_ age: Int, _ isListed: Bool) throws {
    let restart = OrderedRestart(.upgrade, deadline: site.cluster.now + (OrderedRestart.limit - .seconds(age)))
    try site.change(node: "n1") { $0.orderedRestart = restart }
    #expect(site.kinds.contains("restart-overdue") == isListed)
  }

  @Test mutating func duringANodeRebootAlertsAreSentOnlyForServicesThatGoDown() throws {
    try site.deploy("db") { $0.task.container.mounts = [Mount(kind: .volume, source: "data", target: "/data")] }
    try site.cluster.addNode("n2")
    let reboot = OrderedRestart(.reboot, orderedAt: site.cluster.now)
    try site.change(node: "n1") {
      $0.orderedRestart = reboot
      $0.diskPressure = "its disk is nearly full"
    }
    try site.run()
    #expect(site.conditions.map(\.isSilenced) == [true])
    try site.lose("n1")
    try site.pass(120)
    #expect(site.received.map(\.condition.summary) == ["service db is down while node n1 reboots"])
    try site.change(node: "n1") { $0.orderedRestart = nil }
    #expect(site.kinds == ["node-down"])
  }

  @Test mutating func movingAServiceOffADownNodeReportsTheBindMountDataLeftThere() throws {
    try site.deploy("cache") { $0.task.container.mounts = [Mount(kind: .bind, source: "/srv/cache", target: "/c")] }
    try site.cluster.addNode("n2")
    try site.lose("n1")
    #expect(site.kinds == ["node-down"])
    var service = try #require(site.cluster.view.service(named: "cache"))
    var template = service.spec.task
    template.placement.constraints = ["node.id==n2"]
    service.update(to: template, force: false, at: site.cluster.now)
    try site.cluster.update { try $0.put(service) }
    try site.cluster.work()
    try site.run("cache")
    #expect(site.kinds == ["node-down", "data-left-behind"])
  }

  @Test mutating func aDrainRaisesNoCondition() throws {
    try site.change(node: "n1") { $0.availability = .drain }
    let old = try #require(site.cluster.view.tasks(onNode: "n1").first)
    try site.cluster.report(old, TaskStatus(state: .shutdown), from: "n1")
    try site.cluster.work()
    #expect(site.cluster.view.tasks.contains { $0.status.state == .pending })
    #expect(site.kinds.isEmpty)
    try site.lose("n1")
    #expect(site.kinds.isEmpty)
  }

  @Test mutating func aNodeThatDiesBeforeItsDrainEndsIsReportedAsDown() throws {
    let deadline = site.cluster.now + .seconds(600)
    try site.change(node: "n1") {
      $0.availability = .drain
      $0.drainDeadline = deadline
    }
    try site.lose("n1")
    #expect(site.kinds == ["node-down"])
  }

  @Test mutating func aManualRestartDoesNotClearTheCrashLoopCondition() throws {
    try site.crash(times: 3, after: 30)
    try site.crash(times: 1, cause: .stoppedOnRequest)
    try site.pass(50)
    #expect(site.kinds == ["crash-loop"])
    try site.pass(20)
    try site.crash(times: 1, cause: .stoppedOnRequest)
    #expect(site.kinds.isEmpty)
  }

  @Test(arguments: [true, false])
  mutating func aFailingUpdateRaisesOnlyARolloutConditionWhileTheOldTaskRuns(fits: Bool) throws {
    let now = site.cluster.now
    var template = TaskSpec(container: ContainerSpec(image: "web"))
    template.placement.constraints = [fits ? "node.id==n1" : "node.id==typo"]
    try site.change("web") {
      $0.spec.update.order = .startFirst
      $0.spec.update.failureAction = .pause
      $0.update(to: template, at: now)
    }
    try site.crash(times: 3)
    #expect(site.kinds == [fits ? "rollout-failed" : "rollout-stalled"])
  }

  @Test mutating func `Skipping the services that were well in the same view misses no condition`() throws {
    try site.deploy("job") { $0.schedule = JobSchedule("* * * * *") }
    try site.deploy("calm")
    try site.pass(60)
    try site.run("job")
    try site.crash(times: 3)
    var inputs = ConditionInputs(view: site.cluster.view, now: site.cluster.now)
    var troubled = Set(ServiceConditions.find(inputs).map(\.subject))
    var kinds: Set<String> = []
    for _ in 0..<200 {
      inputs.now = inputs.now + .seconds(10)
      inputs.suspects = nil
      let all = Set(ServiceConditions.find(inputs).map(\.id))
      inputs.suspects = troubled
      let found = ServiceConditions.find(inputs)
      #expect(Set(found.map(\.id)) == all)
      troubled = Set(found.map(\.subject))
      kinds.formUnion(found.map(\.kind))
    }
    #expect(kinds.contains("job-waiting"))
  }

  @Test mutating func aJobThatHangsOrLosesItsNodeIsReported() throws {
    try site.deploy("job") { $0.schedule = JobSchedule("* * * * *") }
    try site.pass(60)
    try site.run("job")
    #expect(site.kinds.isEmpty)
    try site.pass(130)
    #expect(site.kinds == ["job-waiting"])
    try site.lose("n1")
    #expect(site.conditions.map(\.services) == [["job", "web"]])
  }

  @Test mutating func waitingForAStoppedDependencyRaisesACondition() throws {
    try site.deploy("api") {
      $0.startsAfter = ["web"]
      $0.startsAfterCompletion = ["web"]
    }
    #expect(site.kinds.isEmpty)
    try site.change("web") { $0.request(.stop) }
    #expect(site.conditions.map(\.id) == ["service/api/health"])
  }

  @Test mutating func aLostVolumeIsReportedEvenIfNoServiceUsesIt() throws {
    var volume = ClusterVolume(id: "v", name: "rows")
    volume.hold = .lost
    try site.cluster.update { try $0.put(volume) }
    #expect(site.kinds == ["data-not-restored"])
  }

  @Test mutating func aStoppedOrCompletedServiceRaisesNoCondition() throws {
    try site.crash(times: 3)
    try site.change("web") { $0.request(.stop) }
    try site.deploy("migrate")
    try site.report("migrate") { $0.state = .complete }
    #expect(site.kinds.isEmpty)
  }

  @Test(arguments: [true, false]) mutating func aFailedRolloutRaisesACondition(rollsBack: Bool) throws {
    let now = site.cluster.now
    try site.change("web") {
      $0.spec.update.order = .startFirst
      $0.spec.update.failureAction = rollsBack ? .rollback : .pause
      $0.update(to: TaskSpec(container: ContainerSpec(image: "broken")), at: now)
    }
    #expect(site.kinds.isEmpty)
    try site.report { $0.state = .failed }
    #expect(site.kinds == ["rollout-failed"])
    try site.cluster.advance(.seconds(86_401))
    #expect(site.kinds.isEmpty == rollsBack)
  }

  @Test mutating func aJobIsReportedAsFailedUntilARunSucceeds() throws {
    try site.deploy("job") { $0.schedule = JobSchedule("* * * * *") }
    try site.pass(60)
    try site.report("job") { $0.state = .failed }
    try site.pass(60)
    try site.run("job")
    #expect(site.kinds == ["job-failed"])
    try site.report("job") { $0.state = .complete }
    #expect(site.kinds.isEmpty)
  }

  @Test(arguments: [(2, 0, ""), (3, 0, ""), (3, 1, "quorum-at-risk"), (5, 1, ""), (5, 2, "quorum-at-risk")])
  mutating func anAtRiskOrLostQuorumRaisesACondition(managers: Int, away: Int, expected: String) throws {
    let members = (1...managers).map { MemberID(rawValue: UInt64($0)) }
    site.raft.configuration = ConfigurationState(voters: MemberSet(members))
    for member in members {
      var node = ClusterNode(id: NodeID("m\(member)"), roles: [.manager], description: NodeDescription(hostname: "m"))
      node.memberID = member.rawValue
      node.state = .ready
      try site.cluster.update { try $0.put(node) }
      site.raft.silence[member] = members.suffix(away).contains(member) ? .seconds(600) : .zero
    }
    #expect(site.kinds.filter { $0 != "manager-unreachable" }.joined() == expected)
    #expect(site.kinds.count { $0 == "manager-unreachable" } == away)
    site.raft.leader = .none
    #expect(site.kinds == ["no-quorum"])
  }

  @Test mutating func aLostQuorumIsListedBeforeOlderConditions() throws {
    try site.crash(times: 3)
    site.raft.leader = .none
    #expect(site.kinds == ["no-quorum", "crash-loop"])
  }

  @Test mutating func faultsThatNodesReportBecomeConditions() throws {
    try site.cluster.addNode("n2")
    var faults = NodeFaults()
    faults.unreachablePeers = ["n2"]
    try site.cluster.update { try NodeReports.record(faults, of: "n1", in: &$0) }
    faults.unreachablePeers = ["n1"]
    faults.isDiskLow = true
    faults.isFirewallClosed = true
    faults.certificateExpiresAt = site.cluster.now + .seconds(86_400)
    try site.cluster.update { try NodeReports.record(faults, of: "n2", in: &$0) }
    #expect(site.kinds.sorted() == ["certificate-expiring", "disk-low", "firewall-closed", "mesh-broken"])
    try site.lose("n2")
    #expect(site.kinds == ["node-down"])
  }

  @Test mutating func aServiceThatAlsoRunsInDockerRaisesACondition() throws {
    try site.run()
    var faults = NodeFaults()
    faults.dockerCopies = ["unknown"]
    try site.cluster.update { try NodeReports.record(faults, of: "n1", in: &$0) }
    #expect(site.kinds.isEmpty)
    faults.dockerCopies = ["web"]
    try site.cluster.update { try NodeReports.record(faults, of: "n1", in: &$0) }
    #expect(site.kinds == ["docker-copy-running"])
  }

  @Test mutating func anUnreachableMeshPeerRaisesNoConditionWithOnlyOneWorker() throws {
    try site.cluster.addNode("m1")
    try site.change(node: "m1") { $0.roles = [.manager] }
    var faults = NodeFaults()
    faults.unreachablePeers = ["m1"]
    try site.cluster.update { try NodeReports.record(faults, of: "n1", in: &$0) }
    #expect(site.kinds.isEmpty)
    try site.cluster.addNode("n2")
    #expect(site.kinds == ["mesh-broken"])
  }

  @Test mutating func anExpiringAdminContextIsReportedUntilANewOneIsExported() throws {
    let authority = try CertificateAuthority.create(cluster: "c", now: site.cluster.now)
    func export(_ name: String, days: Int) throws {
      let chain = try authority.issue(
        NodeIdentity(cluster: "c", node: NodeID(name), role: .admin), for: P256.Signing.PrivateKey().publicKey,
        now: site.cluster.now, validity: .seconds(days * 86_400))
      try site.cluster.update { try NodeReports.record(context: name, chain[0], in: &$0) }
    }
    try export("laptop", days: 90)
    try export("ci", days: 7)
    try site.cluster.advance(.seconds(75 * 86_400))
    #expect(site.kinds.isEmpty)
    try site.cluster.advance(.seconds(2 * 86_400))
    #expect(site.conditions.map(\.id) == ["context/laptop/context-expiring"])
    try export("laptop", days: 90)
    #expect(site.kinds.isEmpty)
  }
}

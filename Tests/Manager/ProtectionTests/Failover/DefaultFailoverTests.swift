import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Conditions
@testable import DataRules
@testable import ManagerTestKit
@testable import Orchestration
@testable import Protection

/// The data is on n1, and its standby on n2.
struct DefaultFailoverTests {
  private let world: StandbyWorld
  private let daemon = Timestamp(seconds: 7)
  private var site: StandbySite { world.site }
  private var mode: StandbyPolicy.Failover? { world.group?.policy.failover }

  init() throws {
    world = try StandbyWorld()
    try world.site.node("n1") { $0.description.startedAt = Timestamp(seconds: 7) }
    try world.site.deploy { $0.standbys["/rows"] = StandbyPolicy() }
    try world.pass(.seconds(30))
  }

  private func lossObstacle(isFinal: Bool) throws -> String? {
    let group = try #require(world.group)
    var reading = world.reading(on: "n2")
    if isFinal { reading?.returned = ReturnedLease(by: daemon, generation: group.generation) }
    return AutomaticFailover.obstacle(toLossIn: group, with: reading, in: site.view)
  }

  private func report(roundTrip milliseconds: Int) throws {
    var report = ReplicaReport()
    report.roundTrip = .milliseconds(milliseconds)
    let reports = [try #require(world.group).id: report]
    try site.update { try StandbyWatch(reports: reports, now: site.now).apply(to: &$0) }
    try site.align()
  }

  @Test func theDefaultHasAFenceAndFailsOverOnlyToAFinalCopy() throws {
    #expect(world.group?.leaseTerms.isAutomatic == true && site.view.cluster?.featureLevel == .release09)
    try site.node("n1") { $0.state = .down }
    #expect(try lossObstacle(isFinal: true) == nil && lossObstacle(isFinal: false) != nil)
  }

  @Test func thePreviousReleaseReadsTheDefaultAsManual() throws {
    #expect(StandbyPolicy().wire.failover == .unspecified)
    #expect(try StandbyPolicy(wire: StandbyPolicy(failover: .manual).wire).failover == .manual)
  }

  @Test(arguments: ["host's network", "both the standby and the quorum", "earlier release", "5 ms"])
  func theDefaultIsManualWhereAFenceCostsTooMuch(reason: String) throws {
    switch reason {
    case "host's network":
      try site.deploy {
        $0.standbys["/rows"] = StandbyPolicy()
        $0.task.network = .host
      }
    case "earlier release": try site.node("n1") { $0.description.featureLevel = .previous }
    case "5 ms": try report(roundTrip: 6)
    default:
      site.view.remove(try #require(site.view.node("n3")))
      try site.node("n1") { $0.roles = [.worker] }
    }
    let status = StandbyStatus.all(in: site.view, reports: [:], now: site.now).first
    #expect(mode == .manual && status?.wire(in: site.view).manualReason.contains(reason) == true)
  }

  @Test func aStandbyThatWasNearWhenItWasPlacedKeepsItsFence() throws {
    for trip in [1, 50] { try report(roundTrip: trip) }
    #expect(mode == .lossless)
  }

  @Test(arguments: [false, true]) func theNextDeployBringsTheDefaultUnlessACommandChose(isChosen: Bool) throws {
    try site.deploy { $0.standbys["/rows"] = StandbyPolicy(failover: .manual) }
    #expect(mode == .manual)
    if isChosen { try site.enable { $0.failover = .auto } }
    try site.deploy { $0.standbys["/rows"] = StandbyPolicy() }
    #expect(mode == (isChosen ? .auto : .lossless))
  }

  @Test func anAnnouncedRebootIsAwaitedAndDoesNotCountTowardsTheLoss() throws {
    try site.enable { $0.failover = .auto }
    try site.node("n1") {
      $0.state = .down
      $0.orderedRestart = OrderedRestart(.reboot, orderedAt: site.now)
    }
    try world.tick()
    #expect(try lossObstacle(isFinal: true) == nil && lossObstacle(isFinal: false) != nil)
    try site.node("n1") { $0.orderedRestart = nil }
    try world.tick()
    #expect(try lossObstacle(isFinal: false) == nil)
    #expect(world.group?.rebootWait(silentFor: .seconds(700)) == .seconds(600))
    #expect(world.group?.rebootWait(silentFor: .seconds(20)) == .seconds(20))
    try site.node("n1") { $0.state = .ready }
    try world.tick()
    #expect(world.group?.rebootWait(silentFor: .seconds(700)) == .zero)
  }

  private func pause(for daemon: Timestamp, on node: NodeID = "n1") throws -> Bool {
    let id = try #require(world.group).id
    return try site.update { try StandbyGroups.pause(id, for: daemon, on: node, in: &$0) }
  }

  @Test func anOrderlyStopMakesTheFailoverManualUntilTheNextDaemon() throws {
    #expect(try !pause(for: daemon, on: "n2") && !pause(for: .epoch))
    #expect(try pause(for: daemon))
    #expect(world.reading(on: "n2")?.isFenced(in: try #require(world.group)) == false)
    for state in [ClusterNode.State.ready, .down] {
      try site.node("n1") { $0.state = state }
      #expect(mode == .manual && world.conditions.map(\.kind).contains("fence-lifted"))
    }
    try site.node("n1") {
      $0.state = .ready
      $0.description.startedAt = daemon + .seconds(60)
    }
    #expect(mode == .lossless && world.conditions.isEmpty)
  }

  @Test func theFenceStaysDuringAPromotion() throws {
    var group = try #require(world.group)
    group.promotion = .init(operation: "p")
    site.view.set(group)
    #expect(try !pause(for: daemon) && mode == .lossless)
  }

  @Test func theLossCountsUpToTheLastSignOfLife() throws {
    let age = try #require(world.reading(on: "n2")).replica.age
    try site.node("n1") {
      $0.state = .down
      $0.downAt = site.now + .seconds(10)
    }
    try world.pass(.seconds(100))
    try world.failOver(in: site)
    let summary = FailoverConditions.find(ConditionInputs(view: site.view, now: site.now)).first?.summary
    #expect(summary?.contains(", \(DurationText.format(age)) before that node's last sign of life") == true)
  }
}

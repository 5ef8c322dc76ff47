import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Conditions
@testable import Forecast
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Protection

struct LossForecastTests {
  @Test func replicasOnTwoNodesKeepServingAndOneReplicaMoves() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.web(2), StackFixture.service("api"))
    #expect(try site.effect(on: "web").summary == "serves")
    let moved = try site.effect(on: "api")
    #expect(moved.summary == "moves")

    try site.stacks.cluster.loseNode(site.home(of: "api"), stored: true)
    try site.stacks.cluster.work()
    #expect(try site.stacks.runningTasks(of: "api").compactMap(\.nodeID?.rawValue).contains(moved.nodeIds[0]))
  }

  @Test func aVolumeStopsItsServiceAndWhatDependsOnItSaysSo() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.database(), ForecastSite.web(3) { $0.startsAfter = ["db"] })
    let effect = try site.effect(on: "db")
    #expect(effect.summary == "stops: data")
    #expect(effect.advice.contains("failover: auto") && effect.advice.contains("lease"))
    #expect(!effect.gap)
    #expect(try site.effect(on: "web", ofLosing: site.home(of: "db")).awaits == ["db"])
  }

  @Test func anAutomaticStandbyFailsOverOnlyWithARecentCopy() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.database(.auto))
    #expect(try site.effect(on: "db").gap)
    let group = try site.copyStandby()
    let effect = try site.effect(on: "db")
    #expect(effect.summary == "fails-over")
    #expect(effect.nodeIds == [group.standbyNode?.rawValue])
    #expect(effect.writesAtStake.seconds == 60)

    let stamp = site.inputs.stamp
    try site.copyStandby(age: .seconds(200))
    #expect(try site.effect(on: "db").writesAtStake.seconds == 201)
    #expect(site.inputs.stamp == stamp)
    try site.copyStandby(age: .seconds(3600))
    #expect(try site.effect(on: "db").reason.contains("--max-loss"))
    #expect(site.inputs.stamp != stamp)
  }

  @Test func nothingMovesOrFailsOverToAnOutdatedNode() throws {
    var site = try ForecastSite(managers: ["n5"])
    try site.change("n5") { $0.roles = [.manager] }
    try site.deploy(ForecastSite.database(.auto))
    let group = try site.copyStandby()
    let standby = try #require(group.standbyNode)
    try site.outdate(standby)
    let reason = try #require(site.view.node(standby)?.outdatedReason)
    let database = try site.effect(on: "db")
    #expect(database.summary == "stops: data" && database.reason.contains(reason))

    var pair = try ForecastSite(managers: ["n5"])
    try pair.change("n5") { $0.roles = [.manager] }
    try pair.outdate("n2")
    try pair.deploy(ForecastSite.web())
    let web = try pair.effect(on: "web")
    #expect(web.outcome == .stops && web.advice == pair.view.node("n2")?.outdatedReason)
  }

  @Test func aManualStandbyWaitsForAPerson() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.database(.manual))
    try site.copyStandby()
    let effect = try site.effect(on: "db")
    #expect(effect.summary == "stops: data")
    #expect(effect.reason.contains("manual") && !effect.gap)
  }

  @Test func aDefaultStandbyWaitsForAPersonAfterALoss() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.database(.lossless))
    #expect(try site.copyStandby().policy.failover == .lossless)
    let effect = try site.effect(on: "db")
    #expect(effect.summary == "stops: data")
    #expect(effect.reason.contains("waits for a command") && effect.advice.contains("--failover auto") && !effect.gap)
  }

  @Test func withoutAQuorumNothingMovesAndAWriterLosesItsLease() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.database(.auto))
    let group = try site.copyStandby()
    let third = try #require(site.view.nodes.map(\.id).first { $0 != group.primary && $0 != group.standbyNode })
    try site.stacks.cluster.loseNode(third, stored: true)
    #expect(try site.effect(on: "db").summary == "stops: quorum")
    let fenced = try site.effect(on: "db", ofLosing: group.standbyNode)
    #expect(fenced.summary == "stops: lease")
    #expect(fenced.advice.contains("bring back \(third)"))
    #expect(throws: WarrenError.self) { try LossForecast.loss(of: third.rawValue, site.inputs) }
  }

  @Test func fullNodesAndTakenPortsAreNamed() throws {
    var site = try ForecastSite()
    let big = ["a", "b", "c"].map { name in StackFixture.service(name) { $0.task.reservations.memoryBytes = 600 << 20 }
    }
    let ports = ["p", "q", "r"].map { name in
      StackFixture.service(name) { $0.task.ports = [PublishedPort(hostPort: 81, containerPort: 80)] }
    }
    try site.stacks.deploy(.init(services: big + ports))
    #expect(try site.effect(on: "a").summary == "stops: room")
    #expect(try site.effect(on: "p").summary == "stops: port")
  }

  @Test func aBuiltImageOnOneNodeStopsItsService() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.web())
    let home = try site.home(of: "web")
    let image = ImageRecord(reference: "docker.io/library/app:1", digests: ["sha256:1"], archiveBytes: 1)
    try site.stacks.cluster.update { try ImageRecords.record(image, on: home, in: &$0) }
    #expect(try site.effect(on: "web").summary == "stops: image")
    #expect(try site.effect(on: "web", isDrain: true).summary == "moves")
    try site.stacks.cluster.update { try ImageRecords.noteCopy(of: image, to: home == "n1" ? "n2" : "n1", in: &$0) }
    #expect(try site.effect(on: "web").summary == "moves")
  }

  @Test func aConstraintToOneNodeNeedsNoAdviceAndIsNoGap() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.web(2) { $0.task.placement.constraints = ["node.id==n2"] })
    let effect = try site.effect(on: "web")
    #expect(effect.summary == "stops: constraint")
    #expect(effect.advice.isEmpty && !effect.gap)
  }

  @Test func aJobStopsOnlyForARunWithoutATimeout() throws {
    for (timeout, expected) in [(Duration.zero, "stops: run"), (.seconds(600), "serves")] {
      var site = try ForecastSite()
      try site.deploy(
        StackFixture.service("job") {
          $0.schedule = JobSchedule("* * * * *")
          $0.schedule?.timeout = timeout
          $0.task.restart.condition = .none
        })
      #expect(try site.effect(on: "job", ofLosing: "n1").summary == "serves")
      try site.stacks.cluster.advance(.seconds(61))
      let run = try #require(site.view.tasks.first { $0.run != nil && !$0.status.state.isTerminal })
      #expect(try site.effect(on: "job", ofLosing: run.nodeID).summary == expected)

      try site.stacks.cluster.loseNode(try #require(run.nodeID), stored: true)
      let down = Conditions.find(ConditionInputs(view: site.view, now: site.stacks.cluster.now))
      #expect(down.contains { $0.nextStep.contains("task stop \(run.id)") } == (timeout == .zero))
    }
  }

  @Test func aDrainLeavesDataAndStatusNamesWhatItStopped() throws {
    var site = try ForecastSite()
    try site.deploy(ForecastSite.database(), ForecastSite.web { $0.task.placement.constraints = ["node.id==n2"] })
    #expect(try site.effect(on: "db", isDrain: true).summary == "stays")
    #expect(try site.effect(on: "web", isDrain: true).summary == "stops: constraint")
    #expect(site.view.servicesStoppedByDrain.isEmpty)
    try site.change("n2") { $0.availability = .drain }
    try site.stacks.settle()
    #expect(site.view.servicesStoppedByDrain == ["web"])
  }

  @Test func aDeployReportsOnlyTheGapsThatItOpens() throws {
    var site = try ForecastSite()
    func gaps(_ spec: ServiceSpec) throws -> [String] {
      let before = site.view
      let outcome = try site.stacks.commit(site.stacks.request(.init(services: [spec], volumes: ["rows"])))
      let gaps = try LossForecast.gaps(
        openedBy: outcome.services, before: before, after: site.view, now: site.stacks.cluster.now)
      try site.stacks.settle()
      return gaps.map(\.subject)
    }
    #expect(try gaps(ForecastSite.database(.auto)).isEmpty)
    var shared = ForecastSite.database()
    shared.mode = .replicated(replicas: 2)
    #expect(try gaps(shared) == ["db"])
    shared.task.container.image = "app:2"
    #expect(try gaps(shared).isEmpty)
    #expect(try site.effect(on: "db").gap)
    shared.declinedStandbys = [ServiceSpec.everyTarget]
    _ = try gaps(shared)
    #expect(try !site.effect(on: "db").gap)
  }
}

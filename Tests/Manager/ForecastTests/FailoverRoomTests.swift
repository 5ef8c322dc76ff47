import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import Forecast
@testable import ManagerTestKit
@testable import Protection

/// A database of 600 MiB on one of three nodes of 1 GiB.
struct FailoverRoomTests {
  private var site: ForecastSite
  private let group: StandbyGroup
  private let standby: NodeID
  private let third: NodeID

  init() throws {
    site = try ForecastSite()
    try site.deploy(ForecastSite.database(.auto, megabytes: 600))
    let group = try site.copyStandby()
    self.group = group
    standby = try #require(group.standbyNode)
    third = try #require(site.view.nodes.map(\.id).first { $0 != group.primary && $0 != group.standbyNode })
  }

  /// Starts a service of one replica on the node, without a constraint.
  private mutating func add(_ name: String, megabytes: Int64, on node: NodeID, isTied: Bool = false) throws {
    let others = site.view.nodes.map(\.id).filter { $0 != node }
    let before = site.view.nodes.indexed(by: \.id)
    for id in others { try site.change(id) { $0.runtimeProblem = "kept free" } }
    try site.deploy(
      StackFixture.service(name) {
        $0.task.reservations.memoryBytes = megabytes << 20
        if isTied { $0.task.placement.constraints = ["node.id==\(node)"] }
      })
    for id in others { try site.change(id) { $0.runtimeProblem = before[id]?.runtimeProblem ?? "" } }
    try #require(try site.home(of: name) == node)
  }

  /// Loses the primary, lets the control loops work, and then fails over.
  private mutating func losePrimary() throws -> String? {
    try site.stacks.cluster.loseNode(group.primary, stored: true)
    try site.stacks.cluster.work()
    let group = try #require(site.view.standbyGroups[group.id])
    let replica = site.reports[group.id]?.replica
    let now = site.stacks.cluster.now
    var obstacle: String?
    try site.stacks.cluster.update { obstacle = AutomaticFailover.simulate(group, replica: replica, now: now, in: &$0) }
    try site.stacks.settle()
    return obstacle
  }

  private func places(of name: String) throws -> [NodeID] {
    try site.stacks.runningTasks(of: name).compactMap(\.nodeID).filter(site.view.isReady)
  }

  @Test mutating func aDisplacedTaskDoesNotTakeTheRoomOfTheDatabase() throws {
    try add("beside", megabytes: 400, on: group.primary)
    try add("small", megabytes: 100, on: standby, isTied: true)
    try add("large", megabytes: 700, on: third)
    #expect(try site.effect(on: "db").summary == "fails-over")
    #expect(try site.effect(on: "beside").summary == "stops: room")
    #expect(try losePrimary() == nil)
    #expect(try places(of: "db") == [standby])
    #expect(try places(of: "beside").isEmpty)
  }

  @Test mutating func aTaskWithoutDataMakesWayAndKeepsItsPlaceElsewhere() throws {
    try add("displaced", megabytes: 400, on: group.primary)
    try add("resident", megabytes: 700, on: standby)
    #expect(try site.effect(on: "db").summary == "fails-over")
    #expect(try site.effect(on: "resident", ofLosing: group.primary).summary == "moves")
    #expect(StandbyStatus.all(in: site.view, reports: site.reports, now: .epoch).first?.failoverObstacle == nil)
    #expect(try losePrimary() == nil)
    #expect(try places(of: "db") == [standby])
    #expect(try places(of: "resident") == [third])
    #expect(try places(of: "displaced") == [standby])
  }

  @Test mutating func withoutRoomNothingFailsOverOrIsStopped() throws {
    try add("resident", megabytes: 700, on: standby)
    try add("large", megabytes: 700, on: third)
    #expect(try site.effect(on: "db").summary == "stops: room")
    let status = StandbyStatus.all(in: site.view, reports: site.reports, now: .epoch).first
    #expect(status?.failoverObstacle?.contains("not enough memory") == true)
    #expect(try losePrimary()?.contains("db would not start on node \(standby)") == true)
    #expect(try places(of: "resident") == [standby])
    #expect(site.view.standbyGroups[group.id]?.primary == group.primary)
  }

  @Test mutating func aLaterUpdateOfTheDatabaseMovesNoTask() throws {
    try add("resident", megabytes: 400, on: standby)
    #expect(try losePrimary() == nil)
    try site.stacks.cluster.advance(.seconds(60))
    let larger = ForecastSite.database(.auto, megabytes: 900)
    _ = try site.stacks.commit(site.stacks.request(.init(services: [larger], volumes: ["rows"])))
    try site.stacks.cluster.work()
    #expect(try places(of: "resident") == [standby])
  }
}

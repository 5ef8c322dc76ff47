import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

@Suite struct StandbyPlannerTests {
  private let site: StandbySite

  init() throws {
    site = try StandbySite()
    try site.enable { $0.failover = .auto }
  }

  @Test func volumesJoinOneStandbyGroupIfTheirServicesShareAVolumeOrANetworkNamespace() throws {
    try site.deploy("archiver", ["wal", "archive"])
    try site.deploy("sidecar", ["cache"]) { $0.task.networkOf = "db" }
    try site.deploy("other", ["unrelated"])
    #expect(site.group?.volumeIDs == ["archive", "cache", "rows", "wal"])
    #expect(site.group?.generation == 3)
    try site.deploy("db", ["rows"])
    #expect(site.group?.volumeIDs == ["cache", "rows"])
  }

  @Test func onlyThePrimaryAndTheStandbyNodeGetTheGroupsKey() {
    let keys = ["n1", "n2", "n3"].map {
      StandbyPlanner.standbyPlans(of: NodeID($0), sealer: site.sealer, in: site.view).map(\.key)
    }
    #expect(keys[0] == keys[1])
    #expect(keys.map { $0.map(\.count) } == [[32], [32], []])
  }

  @Test func aStandbyGroupRemainsAfterItsServiceIsRemoved() throws {
    let before = site.group
    site.view.remove(try #require(site.view.service("db")))
    try site.align()
    #expect(site.group == before)
  }

  @Test func aStandbyNodeIsKeptThroughARebootButReplacedAfterALongAbsence() throws {
    try site.node("n2") { $0.state = .down }
    #expect(site.group?.standbyNode == "n2")
    site.now = site.now + .seconds(301)
    try site.align(silent: ["n1"])
    #expect(site.group?.standbyNode == "n2")
    try site.align()
    #expect(site.group?.standbyNode == "n3")
    #expect(site.group?.generation == 2)
  }

  @Test func anExplicitlyChosenStandbyNodeIsNotReplacedWhileItIsDown() throws {
    try site.enable { $0.nodeID = "n3" }
    try site.node("n3") { $0.state = .down }
    site.now = site.now + .seconds(3600)
    try site.align()
    #expect(site.group?.standbyNode == "n3")
  }

  @Test func aConstraintThatExcludesTheStandbyNodeMovesTheStandby() throws {
    try site.deploy { $0.task.placement.constraints = ["node.id!=n2"] }
    #expect(site.group?.standbyNode == "n3")
  }

  @Test func removingAStandbyRequiresForceIfItIsTheOnlyCopyOfTheData() throws {
    let before = site.group
    site.view.remove(try #require(site.view.node("n1")))
    try site.node("n2") {
      $0.availability = .drain
      $0.drainedByAdministrator = true
    }
    #expect(site.group == before)
    try site.volumes { $0.standby = nil }
    #expect(site.group?.standbyNode == "n2")
    site.refuses("only copy") { _ = try StandbyGuards.standbyNotes(forRemovalOf: "n2", force: false, in: site.view) }
    site.refuses("only copy") {
      _ = try site.update { try StandbyPolicies.removeStandby(of: "wal", force: false, in: &$0) }
    }
    try site.update { try StandbyPolicies.removeStandby(of: "wal", force: true, in: &$0) }
    #expect(site.group == nil)
  }

  @Test func movingDataToItsStandbyNodeRaisesTheEpochAndPicksANewStandby() throws {
    try site.enable { $0.nodeID = "n2" }
    let id = site.group?.id
    try site.node("n1") { $0.state = .down }
    try site.volumes { $0.nodeID = "n2" }
    #expect(site.group?.id == id)
    #expect(site.group?.epoch == 2)
    #expect(site.group?.standbyNode == "n3")
  }

  @Test func replacingAVolumesDataIncrementsTheStandbyGenerationUnlessAFailoverIsInProgress() throws {
    try site.volumes { $0.dataID += "2" }
    var group = try #require(site.group)
    #expect(group.generation == 2)
    group.promotion = .init(operation: "o")
    site.view.set(group)
    try site.volumes { $0.dataID += "3" }
    #expect(site.group == group)
  }

  @Test func aStandbyGroupIsRemovedWhenItsVolumesAreDeleted() throws {
    for volume in site.view.volumes { site.view.remove(volume) }
    try site.align()
    #expect(site.view.standbyGroups.isEmpty)
  }

  @Test func automaticFailoverBecomesManualIfLosingThePrimaryWouldLoseTheRaftQuorum() throws {
    try site.node("n3") { $0.roles = [.worker] }
    #expect(site.group?.policy.failover == .manual)
    #expect(site.conditions().map(\.kind) == ["standby-unusable"])
    #expect(try site.deploy().contains("quorum"))
    try site.node("n3") { $0.roles = [.worker, .manager] }
    #expect(site.group?.policy.failover == .auto)
    #expect(site.group?.generation == 3)
  }
}

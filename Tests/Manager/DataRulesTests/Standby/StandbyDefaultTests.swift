import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// The `standby` of a service or a file covers what it can, and names the rest.
@Suite struct StandbyDefaultTests {
  private let site: StandbySite
  private var auto = StandbyPolicy()

  init() throws {
    site = try StandbySite()
    auto.failover = .auto
  }

  private func remove(_ ids: NodeID...) throws -> [ClusterNode] {
    let nodes = ids.compactMap(site.view.node)
    for node in nodes { site.view.remove(node) }
    try site.align()
    return nodes
  }

  @Test func aDefaultCoversWrittenVolumesUntilItIsRemoved() throws {
    let text = try site.deploy { $0.defaultStandby = auto }
    #expect(text.contains(StandbyPolicy.leaseCost) && !text.contains("default standby"))
    #expect(site.group?.policy == auto && site.group?.members.count == 2)
    #expect(try site.deploy().contains("no longer has a standby"))
    #expect(site.group == nil)
  }

  @Test func theKeyOfAVolumeOverridesTheDefaultOfAnyService() throws {
    try site.deploy("other", ["rows"]) { $0.defaultStandby = auto }
    try site.deploy { $0.standbys["/rows"] = StandbyPolicy() }
    #expect(site.view.volume("rows")?.standby == StandbyPolicy())
  }

  @Test(arguments: [["/rows"], ["/rows", "/wal"]] as [Set<String>])
  func declinedDataIsCopiedOnlyWithOtherDataOfItsService(declined: Set<String>) throws {
    let text = try site.deploy {
      $0.defaultStandby = auto
      $0.declinedStandbys = declined
    }
    #expect(site.view.volume("rows")?.standby == nil)
    #expect((site.group != nil) == (declined.count == 1))
    #expect(text.contains("for /rows of db, 'standby: false' has no effect") == (declined.count == 1))
  }

  @Test func aDefaultWaitsForASecondMachine() throws {
    let others = try remove("n2", "n3")
    let text = try site.deploy { $0.defaultStandby = auto }
    #expect(text == "for /rows of db, /wal of db, the default standby is skipped: the cluster has no second worker")
    #expect(site.group == nil && site.conditions().isEmpty)
    for (node, mode) in zip(others, [StandbyPolicy.Failover.manual, .auto]) {
      site.view.set(node)
      try site.align()
      #expect(site.view.volume("rows")?.standby?.failover == mode)
    }
  }

  @Test func aStandbyOutlivesTheLossOfNodes() throws {
    try site.deploy { $0.defaultStandby = auto }
    _ = try remove("n1", "n3")
    #expect(site.view.volume("rows")?.standby == auto && site.group?.standbyNode == "n2")
    try site.deploy { $0.defaultStandby = auto }
    #expect(site.view.volume("rows")?.standby != nil && site.group?.standbyNode == "n2")
  }

  @Test func aDeployDoesNotHideThatTheClusterCanNoLongerFailOver() throws {
    try site.deploy { $0.defaultStandby = auto }
    _ = try remove("n3")
    #expect(try site.deploy { $0.defaultStandby = auto }.contains("cannot fail over automatically"))
    #expect(site.view.volume("rows")?.standby == auto)
  }

  @Test func aStandbyThatWasTurnedOffByCommandStaysOff() throws {
    try site.deploy { $0.defaultStandby = auto }
    _ = try site.update { try StandbyPolicies.removeStandby(of: "rows", force: false, in: &$0) }
    for state in [ClusterNode.State.down, .ready] { try site.node("n1") { $0.state = state } }
    #expect(site.group == nil)
  }

  @Test func aChangeThatPreventsAutoIsAcceptedAndNamed() throws {
    try site.deploy { $0.defaultStandby = auto }
    let text = try site.deploy {
      $0.defaultStandby = auto
      $0.task.container.mounts.append(Mount(kind: .bind, source: "/srv/logs", target: "/logs"))
    }
    #expect(text.contains("for /logs of db, the default standby is skipped: it is an absolute path"))
    #expect(text.contains("for /rows of db, /wal of db, the default standby fails over only by command"))
    #expect(site.group?.policy.failover == .manual)
  }

  @Test(arguments: ["global", "only read", "is a mount", "may not run"])
  func dataThatCannotHaveAStandbyIsSkippedAndNamed(reason: String) throws {
    if reason == "is a mount" { try site.volumes { $0.options = VolumeOptions(["type": "ext4", "device": "/dev/b"]) } }
    let text = try site.deploy("db", ["rows"]) {
      $0.defaultStandby = auto
      if reason == "global" { $0.mode = .global }
      if reason == "only read" { $0.task.container.mounts[0].readOnly = true }
      if reason == "may not run" { $0.task.placement.constraints = ["node.id==n1"] }
    }
    #expect(text.hasPrefix("for /rows of db, the default standby is skipped") && text.contains(reason))
    #expect(site.view.volume("rows")?.standby == nil)
  }

  @Test func aNodeThatDoesNotExistIsReplacedByAnother() throws {
    var policy = auto
    policy.node = "n9"
    #expect(try site.deploy { $0.defaultStandby = policy }.contains("node n9 does not exist"))
    #expect(site.group?.standbyNode == "n2")
  }

  @Test func theVolumeOfAnImageIsCoveredWithoutARestart() throws {
    let cluster = try DataCluster()
    try cluster.up(DataFile(DataService("db", image: "db:1")))
    let before = try cluster.task(of: "shop_db").id
    var spec = try cluster.find("shop_db").spec
    spec.defaultStandby = auto
    try cluster.update("shop_db", .with { $0.spec = spec.wire })
    try cluster.settle()
    #expect(try cluster.task(of: "shop_db").id == before)
    #expect(cluster.view.volumes.map(\.standby) == [auto] && cluster.view.standbyGroups.count == 1)
  }
}

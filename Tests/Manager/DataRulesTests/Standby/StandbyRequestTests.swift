import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

@Suite struct StandbyRequestTests {
  private let site: StandbySite

  init() throws { site = try StandbySite() }

  @Test func changingOneStandbySettingKeepsTheGroupsOtherSettings() throws {
    try site.enable { $0.failover = .auto }
    try site.enable("wal") { $0.interval = Duration.seconds(120).wire }
    #expect(site.group?.policy.interval == .seconds(120))
    #expect(site.group?.policy.failover == .auto)
    site.refuses("maximum loss") { try site.enable { $0.maxLoss = Duration.seconds(60).wire } }
  }

  @Test func aStandbyIsRefusedOnThePrimaryOrOnAnExcludedOrOutdatedNode() throws {
    site.refuses("has the data itself") { try site.enable { $0.nodeID = "n1" } }
    try site.deploy { $0.task.placement.constraints = ["node.id!=n2"] }
    try site.node("n3") {
      $0.roles = [.worker]
      $0.description.featureLevel = .outdated
    }
    site.refuses("may not run on node n2 (node.id!=n2)") { try site.enable { $0.nodeID = "n2" } }
    site.refuses("node n3 runs a release older") { try site.enable { $0.nodeID = "n3" } }
    try site.enable()
    #expect(site.group?.standbyNode == nil)
  }

  @Test func aVolumeOnAnOutdatedNodeGetsNoNewStandby() throws {
    try site.node("n1") { $0.description.featureLevel = .outdated }
    site.refuses("node n1 runs a release older") { try site.enable() }
  }

  @Test(arguments: [true, false]) func anOutdatedNodeKeepsItsStandbyAndItsLease(isPrimary: Bool) throws {
    try site.enable { $0.failover = .auto }
    let group = try #require(site.group)
    let node = try #require(isPrimary ? group.primary : group.standbyNode)
    try site.node(node) { $0.description.featureLevel = .outdated }
    var transaction = StoreTransaction(base: site.view)
    let muchLater = try #require(site.view.node(node)).meta.updatedAt + .seconds(86400)
    try StandbyPlanner(now: muchLater) { _ in [] }.align(&transaction)
    let kept = transaction.view.standbyGroups[group.id]
    #expect(kept?.standbyNode == group.standbyNode && kept?.policy.failover == .auto)
  }

  @Test(arguments: ["host's network", "NET_ADMIN", "privileged", "/srv/logs", "global service"])
  func automaticFailoverAndAnIncompatibleServiceConflictWhicheverIsAddedFirst(reason: String) throws {
    func spoil(_ spec: inout ServiceSpec) {
      switch reason {
      case "host's network": spec.task.network = .host
      case "NET_ADMIN": spec.task.container.capAdd = ["cap_net_admin"]
      case "privileged":
        spec.task.container.options.preStart = [LifecycleHook(command: ["true"])]
        spec.task.container.options.preStart[0].isPrivileged = true
      case "global service": spec.mode = .global
      default: spec.task.container.mounts.append(Mount(kind: .bind, source: reason, target: "/logs"))
      }
    }
    try site.enable { $0.failover = .auto }
    site.refuses(reason) { try site.deploy("second", ["wal"], spoil) }
    try site.enable { $0.failover = .manual }
    try site.deploy("second", ["wal"], spoil)
    site.refuses(reason) { try site.enable { $0.failover = .auto } }
  }

  @Test func automaticFailoverIsRefusedIfAServiceSharesTheNamespaceOfAHostNetworkService() throws {
    try site.deploy("vpn", []) { $0.task.network = .host }
    try site.deploy { $0.task.networkOf = "vpn" }
    site.refuses("host's network") { try site.enable { $0.failover = .auto } }
  }

  @Test func aStandbyIsPlacedOnAWorkerRatherThanOnTheClustersOnlyManager() throws {
    for id: NodeID in ["n1", "n3"] { try site.node(id) { $0.roles = [.worker] } }
    #expect(try site.enable { $0.failover = .auto } == "")
    #expect(site.group?.standbyNode == "n3")
    #expect(try site.enable { $0.nodeID = "n2" }.contains("stop while node n2 is away"))
    try site.enable { $0.nodeID = "" }
    #expect(site.group?.standbyNode == "n3")
  }

  @Test func theStandbyPolicyFollowsTheLatestChangeFromEitherTheFileOrACommand() throws {
    var policy = StandbyPolicy()
    #expect(try site.deploy { $0.standbys["/rows"] = policy }.contains(StandbyPolicy.lossWarning))
    try site.update { try StandbyPolicies.removeStandby(of: "rows", force: false, in: &$0) }
    #expect(try site.deploy { $0.standbys["/rows"] = policy }.contains("stays as 'warren volume update' set it"))
    #expect(site.group == nil)
    policy.interval = .seconds(5)
    try site.deploy { $0.standbys["/rows"] = policy }
    #expect(site.group?.policy == policy)
    #expect(try site.deploy().contains("no longer has a standby"))
    #expect(site.group == nil)
  }

  @Test func aVolumeKeepsItsStandbyAfterItsServiceIsReplacedByAServiceWithNoStandbyPolicy() throws {
    try site.deploy { $0.standbys["/rows"] = StandbyPolicy() }
    site.view.remove(try #require(site.view.service("db")))
    try site.deploy("repair", ["rows"])
    #expect(site.group?.volumeIDs == ["rows", "wal"])
  }

  @Test(arguments: ["n1", "n3"] as [NodeID]) func aVolumeCannotMoveFromOrToAnOutdatedNode(node: NodeID) throws {
    let site = try StandbySite()
    try site.enable()
    try site.node(node) { $0.description.featureLevel = .outdated }
    site.refuses("node \(node) runs a release older") {
      _ = try VolumeMovePlan(moving: try site.view.findVolume("rows"), to: site.view.node("n3"), in: site.view)
    }
  }
}

import ClusterModel
import Testing

@testable import ClusterStore
@testable import Conditions
@testable import DataRules
@testable import ManagerTestKit
@testable import Protection

/// The data is on n1, and its standby on n2.
struct StandbyWatchTests {
  private let world: StandbyWorld
  private var site: StandbySite { world.site }

  init() throws {
    world = try StandbyWorld()
    try world.site.enable()
  }

  @Test func aStandbyCopyIsNotReadyIfItWasMadeBeforeTheServiceBecameHealthy() throws {
    try world.pass(.seconds(16))
    #expect(world.copies["n2"]?.isUsable == false)
    #expect(world.conditions.map(\.summary) == ["volume rows has no standby yet: db has not been healthy yet"])
    try world.pass(.seconds(10))
    #expect(world.copies["n2"]?.isUsable == true, "it does not wait for the interval")
    #expect(world.conditions.isEmpty)
  }

  @Test func aStandbyCopyMadeWhileTheServiceWasStoppedIsNoLongerReadyOnceTheServiceStarts() throws {
    func stop(_ isStopped: Bool) throws {
      var service = try #require(site.view.service(named: "db"))
      service.spec.mode = .replicated(replicas: isStopped ? 0 : 1)
      try site.update { try $0.put(service) }
      try world.pass(.seconds(4))
    }
    try stop(true)
    let atRest = try #require(world.group?.readyGeneration)
    try stop(false)
    #expect(world.group?.readyGeneration == nil)
    try world.pass(.seconds(30))
    #expect(try #require(world.group?.readyGeneration) > atRest)
    #expect(world.group?.isReadyAtRest == false)
  }

  @Test func aFailoverWarnsIfTheCopyWasMadeBeforeTheServiceBecameHealthy() throws {
    try world.pass(.seconds(16))
    try site.node("n1") { $0.state = .down }
    let plan = try FailoverPlan(try #require(world.group), in: site.view)
    #expect(plan.warnings(about: world.reading(on: "n2"), in: site.view).joined().contains("before its services"))
  }

  private func drainTheStandbysNode() throws {
    try world.pass(.seconds(30))
    world.firstCopyTime = .seconds(100)
    try site.node("n2") {
      $0.availability = .drain
      $0.drainedByAdministrator = true
    }
    try world.pass(.seconds(20))
    #expect(world.group?.standbyNode == "n3" && world.copies.keys.sorted() == ["n2"])
    #expect(world.conditions.map(\.kind) == ["standby-pending"])
  }

  @Test func theFormerStandbyIsDroppedOnlyWhenTheNewCopyIsComplete() throws {
    try drainTheStandbysNode()
    try world.pass(.seconds(90))
    #expect(world.group?.formerStandby == nil && world.copies.keys.sorted() == ["n3"])
  }

  @Test func aFailoverUsesTheFormerStandbyWhileTheNewCopyIsIncomplete() throws {
    try drainTheStandbysNode()
    try site.node("n1") { $0.state = .down }
    try world.tick()
    #expect(try world.failOver(in: site).copy?.isUsable == true)
    #expect(site.view.volume("rows")?.nodeID == "n2" && site.view.node("n2")?.availability == .active)
  }

  @Test(arguments: [PrimaryFault.Kind.disk, .runtime, .mesh])
  func aFaultyPrimaryGetsAFailoverRatherThanAPlannedSwitchover(_ kind: PrimaryFault.Kind) throws {
    try world.pass(.seconds(30))
    switch kind {
    case .disk: world.readOnlyNodes = ["n1"]
    case .runtime: try site.node("n1") { $0.runtimeProblem = "no answer" }
    default: try cutPaths(of: "n1", to: ["n2", "n3"])
    }
    try world.tick()
    #expect(world.group?.fault?.kind == kind && world.conditions.map(\.kind) == ["not-failed-over"])
    #expect(try !world.failOver(in: site).request.isSwitchover)
    #expect(world.group?.primary == "n2" && world.group?.standbyNode == "n3" && world.group?.fault == nil)
    #expect(site.view.task("db.1")?.status.state == .orphaned)
  }

  @Test(arguments: [("n1", ["n2"]), ("n2", ["n1", "n3"])] as [(NodeID, [NodeID])])
  func meshLinkFailuresThatDoNotIsolateThePrimaryDoNotMarkItFaulty(_ node: NodeID, _ peers: [NodeID]) throws {
    try cutPaths(of: node, to: peers)
    try world.tick()
    #expect(world.group?.fault == nil)
  }

  @Test func aDiskFaultOnThePrimaryIsRememberedAcrossLeaderChangesUntilItIsRepaired() throws {
    world.readOnlyNodes = ["n1"]
    try world.pass(.seconds(4))
    world.newLeader()
    try world.align(site)
    #expect(world.group?.fault?.kind == .disk)
    world.readOnlyNodes = []
    try world.pass(.seconds(4))
    #expect(world.group?.fault == nil)
  }

  @Test func aStalledDiskIsAFaultOnlyIfTheServiceWritesToItAndTheStandbysDiskWorks() throws {
    func stall(under services: [String]) throws {
      var disk = DiskFault(.stalled, directory: "/var/lib/warren")
      disk.services = services
      try site.node("n1") {
        $0.faults = NodeFaults()
        $0.faults?.disks = [disk]
      }
      try world.pass(.seconds(4))
    }
    try stall(under: ["other"])
    #expect(world.group?.fault == nil)
    world.readOnlyNodes = ["n2"]
    try world.pass(.seconds(4))
    try stall(under: ["db"])
    #expect(world.group?.fault == nil)
    let node = try #require(site.view.node("n1"))
    #expect(DiskCondition.findOthers(for: node).map { [$0.kind] + $0.services } == [["disk-stalled", "db"]])
    world.readOnlyNodes = []
    try world.pass(.seconds(4))
    #expect(world.group?.fault?.kind == .disk)
  }

  @Test func aFailoverToAFinalCopyClaimsNoLossAndTrashesTheOldData() throws {
    try world.pass(.seconds(30))
    let daemon = Timestamp(seconds: 7)
    try site.node("n1") {
      $0.description.startedAt = daemon
      $0.state = .down
    }
    let group = try #require(world.group)
    let plan = try FailoverPlan(group, in: site.view)
    var reading = try #require(world.reading(on: "n2"))
    reading.returned = ReturnedLease(by: Timestamp(seconds: 6), generation: group.generation)
    #expect(try !plan.request(with: reading).isLossless, "a later daemon of the primary has registered")
    reading.returned?.daemon = daemon
    let request = try plan.request(with: reading)
    #expect(request.isLossless)
    #expect(throws: WarrenError.self) { try plan.confirm(request, with: world.reading(on: "n2")) }

    try site.update { transaction in
      let id = try FailoverPlan.start(request, of: "rows", in: &transaction)
      let promoted = plan.volumes.map { PromotedData(old: $0, node: "n2", dataID: "new", isFile: false) }
      try FailoverSwitch(id: id, group: group, target: "n2", promoted: promoted, now: site.now).apply(in: &transaction)
    }
    #expect(site.view.volume(named: "rows-superseded-1")?.disposal == .trash)
    #expect(world.group?.lastFailover?.dataTime == nil)
    #expect(!world.conditions.map(\.kind).contains("failed-over"))
  }

  @Test func aStandbyRequiresAClusterBackupIfThePrimaryIsTheOnlyManager() throws {
    for node in ["n2", "n3"] as [NodeID] { try site.node(node) { $0.roles = [.worker] } }
    #expect(try site.enable().contains("backup of the cluster's state"))
    try world.pass(.seconds(30))
    #expect(world.conditions.map(\.kind) == ["standby-needs-backup"])
    var record = BackupRecord(BackupRecord.state, at: "d")
    record.succeededAt = site.now
    site.view.set(record)
    #expect(world.conditions.isEmpty)
  }

  private func cutPaths(of node: NodeID, to peers: [NodeID]) throws {
    var faults = NodeFaults()
    faults.unreachablePeers = peers
    try site.node(node) { $0.faults = faults }
  }
}

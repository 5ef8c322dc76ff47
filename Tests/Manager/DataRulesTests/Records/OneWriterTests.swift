import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerTestKit

/// Two tasks write to one directory only if one file or one command asked for both.
@Suite struct OneWriterTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func aServiceCanUseAHostPathOnANodeWhileAGlobalServiceIsBeingRemovedFromThatNode() throws {
    let agent = DataService("agent", .path("/srv/www"), replicas: nil)
    try cluster.up(DataFile(agent, stack: nil))
    try cluster.deploy(DataFile(agent, stack: nil, machine: 2))
    try cluster.up(DataFile(DataService("one", .path("/srv/www")), stack: nil, machine: 1))
    #expect(cluster.nodes(of: "one") == ["n1"] && cluster.nodes(of: "agent") == ["n2"])
  }

  @Test(arguments: [nil, 2]) func aDeployWarnsOfASharedPathBeforeItsTasksAreScheduled(replicas: Int?) throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db")), machine: 2))
    let other = DataService("agent", .path("/srv/db/wal"), replicas: replicas)
    let findings = try cluster.deploy(DataFile(other, stack: nil), from: .on(1))
    #expect(findings.text(.dataShared).contains("shop_db of stack shop"))
  }

  @Test func renamingAServiceWithoutPruneIsRefusedEvenIfItHasNoTaskYet() throws {
    try cluster.deploy(DataFile(DataService("db", .volume("data"))))
    let refusal = try cluster.refusal { try cluster.deploy(DataFile(DataService("store", .volume("data")))) }
    #expect(refusal.contains("deploy with --prune"))
  }

  @Test(arguments: [DataMount.path("./data"), .volume("data")])
  func aRenamedServiceWaitsUntilItsOldTaskStopsWriting(mount: DataMount) throws {
    try cluster.up(DataFile(DataService("db", mount)), from: .on(1))
    let data = cluster.data(of: "shop_db")
    try cluster.deploy(DataFile(DataService("store", mount)), from: .on(1), prunes: true)
    try cluster.tick()
    #expect(try cluster.task(of: "shop_store").status.message.hasPrefix("shop_db.1 still writes to"))
    try cluster.settle()
    #expect(cluster.data(of: "shop_store") == data)
  }

  @Test(arguments: [DataMount.path("./data"), .volume("data")])
  func renamingAServiceWithDataIsRefusedWithoutPrune(mount: DataMount) throws {
    try cluster.up(DataFile(DataService("db", mount)), from: .on(1))
    let refusal = try cluster.refusal { try cluster.deploy(DataFile(DataService("store", mount)), from: .on(1)) }
    #expect(refusal.hasPrefix("service shop_db, which the file no longer has, still writes to"))
  }

  @Test func aBlueGreenUpdateIsRefusedIfTheImageDeclaresAVolume() throws {
    try cluster.up(DataFile(DataService("db", image: "db:1"), stack: nil))
    var spec = try cluster.find("db").spec
    spec.task.container.image = "db:2"
    spec.update.strategy = .blueGreen(keep: .zero)
    let refusal = try cluster.refusal { try cluster.update("db", .with { $0.spec = spec.wire }) }
    #expect(refusal.hasPrefix("blue-green is not possible for db"))
  }

  @Test func reusingAnotherStacksVolumeNameGivesAWarning() throws {
    try cluster.up(DataFile(DataService("db", .named("common"))))
    let findings = try cluster.up(DataFile(DataService("db", .named("common")), stack: "blog"))
    #expect(findings.text(.dataShared).contains("volume common was created by stack shop, and blog shares its data"))
  }

  @Test func volumeNamesOfTwoStacksThatCollideByChanceAreRefused() throws {
    try cluster.up(DataFile(DataService("db", .volume("b_c")), stack: "a"))
    let refusal = try cluster.refusal { try cluster.deploy(DataFile(DataService("db", .volume("c")), stack: "a_b")) }
    #expect(refusal.hasPrefix("volume a_b_c belongs to stack a,"))
  }

  @Test func collidingVolumeNamesFromAnOldReleaseOnlyGiveAWarning() throws {
    let cluster = try DataCluster(isOld: true)
    let second = DataFile(DataService("db", .volume("c")), stack: "a_b")
    try cluster.up(DataFile(DataService("db", .volume("b_c")), stack: "a"))
    try cluster.up(second)
    try cluster.upgrade()
    #expect(try cluster.up(second).text(.dataShared).contains("a_b shares its data"))
  }

  @Test func aDeployWarnsOfASharedVolumeEvenBeforeTheOtherServiceHasATask() throws {
    try cluster.deploy(DataFile(DataService("one", .volume("data")), stack: nil))
    let findings = try cluster.up(DataFile(DataService("two", .volume("data")), stack: nil))
    #expect(findings.text(.dataShared) == "two writes to volume data, and so does service one")
  }
}

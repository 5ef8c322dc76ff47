import ClusterModel
import DataRules
import Testing

@testable import ClusterStore
@testable import ManagerTestKit

/// A machine joins again under another name.
@Suite struct RejoinTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func aVolumeRestoredFromTheTrashIsFoundAfterItsMachineIsRenamed() throws {
    let file = DataFile(DataService("db", .volume("data")))
    try cluster.up(file)
    let data = cluster.data(of: "shop_db")
    try cluster.down(withVolumes: true)
    try cluster.undelete(try #require(cluster.trash.first))
    try cluster.rejoin(1)
    try cluster.up(file)
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func bindAndPlainVolumesAreFoundAfterTheirMachineRejoinsUnderANewName() throws {
    try cluster.choose(.init(path: DataMount.device, user: "shop_db"), on: 1)
    let file = DataFile(DataService("db", .bindVolume("device"), .volume("files")))
    try cluster.up(file)
    try cluster.rejoin(1)
    try cluster.up(file)
    #expect(cluster.nodes(of: "shop_db") == ["n1r1"])
  }

  @Test func aDeployFindsASharedPathOnARenamedMachine() throws {
    let file = DataFile(DataService("db", .path("/srv/db")))
    try cluster.up(file, from: .on(1))
    let data = cluster.data(of: "shop_db")
    try cluster.up(DataFile(DataService("agent", .path("/srv/db"), replicas: nil), stack: nil))
    try cluster.rejoin(1)
    try cluster.settle()
    try cluster.up(file)
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func aServiceDoesNotWaitForARemovedNodeIfItsPathHasNoDataYet() throws {
    let file = DataFile(DataService("db", .path("/srv/db")))
    try cluster.deploy(file, from: .on(1))
    try cluster.rejoin(1)
    try cluster.up(file)
    #expect(cluster.nodes(of: "shop_db").count == 1)
  }

  @Test func aDeployFindsTheDirectoryOfABindVolumeOnARenamedMachine() throws {
    cluster.machine(2).disk.remove(DataMount.device)
    cluster.judge.noteLoss(of: Array(cluster.judge.live))
    let file = DataFile(DataService("db", .bindVolume("device")))
    try cluster.up(file)
    try cluster.rejoin(1)
    try cluster.up(file)
    #expect(cluster.nodes(of: "shop_db") == ["n1r1"])
  }

  @Test func aNewPathIsNotPlacedOnARemovedNode() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db"))), from: .on(1))
    try cluster.rejoin(1)
    try cluster.up(DataFile(DataService("wal", .path("/srv/db/wal")), stack: "blog"))
    #expect(cluster.nodes(of: "blog_wal") == ["n1r1"])
  }

  @Test func aConstraintDoesNotSeparateAServiceFromItsDataOnARenamedMachine() throws {
    let db = DataService("db", .path("/srv/db"))
    try cluster.up(DataFile(db), from: .on(1))
    try cluster.rejoin(1)
    let findings = try cluster.up(DataFile(db, machine: 2))
    #expect(findings.text(.dataMissing).contains("/srv/db on node n1r1, which its constraints exclude"))
    #expect(cluster.nodes(of: "shop_db").isEmpty)
  }

  @Test func aDeployWarnsOfASharedPathEvenIfTheOtherServiceWaitsForARemovedNode() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db"))), from: .on(1))
    try cluster.rejoin(1)
    let findings = try cluster.up(DataFile(DataService("agent", .path("/srv"), replicas: nil), stack: nil))
    #expect(findings.text(.dataShared).contains("shop_db of stack shop"))
  }
}

import ClusterModel
import DataRules
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerTestKit

/// A mount that names the same volume or path as before gets the data that it had.
@Suite struct SameDataTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func anAnonymousVolumeThatIsNoLongerMountedIsLeftBehind() throws {
    try cluster.up(DataFile(DataService("db", .anonymous)))
    let findings = try cluster.up(DataFile(DataService("db", .volume("data"))))
    #expect(findings.text(.dataLeftBehind).contains("it was /anonymous of shop_db"))
    #expect(!findings.text(.dataKept).contains("/anonymous"))
  }

  @Test func aPathIsFoundAgainAfterItsStackWasDeleted() throws {
    let file = DataFile(DataService("db", .path("/srv/db")))
    try cluster.up(file, from: .on(2))
    let data = cluster.data(of: "shop_db")
    try cluster.down()
    let findings = try cluster.up(file, from: .on(1))
    #expect(cluster.data(of: "shop_db") == data)
    #expect(findings.text(.dataKept) == "/m0 of shop_db is /srv/db on node n2, with its data")
  }

  @Test(arguments: [DataClient.laptop, .on(1), .on(2)])
  func aNewServiceRunsOnTheNodeThatAlreadyHasItsFiles(client: DataClient)
    throws
  {
    let marker = cluster.judge.write("/srv/db", on: cluster.machine(2))
    try cluster.up(DataFile(DataService("db", .path("/srv/db"))), from: client)
    #expect(cluster.data(of: "shop_db") == [marker])
  }

  @Test func aServiceThatReadsAPathRunsOnTheSameNodeAsTheServiceThatWritesIt() throws {
    try cluster.up(
      DataFile(DataService("backup", .reads("/srv/db")), DataService("db", .path("/srv/db"))), from: .on(2))
    #expect(cluster.nodes(of: "shop_db") + cluster.nodes(of: "shop_backup") == ["n2", "n2"])
  }

  @Test(arguments: [DataClient.on(2, "/home/fresh"), .on(1), .laptop], [false, true])
  func aRelativePathKeepsItsDataWhenDeployedFromAnotherCheckout(client: DataClient, isDeleted: Bool) throws {
    let file = DataFile(DataService("db", .path("./data")))
    try cluster.up(file, from: .on(2))
    let data = cluster.data(of: "shop_db")
    if isDeleted { try cluster.down() }
    try cluster.up(file, from: client)
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test(arguments: [(DataMount.path("/mnt/db"), "/mnt"), (.anonymous, ModelDisk.volumesRoot)])
  func aTaskWaitsForADiskThatIsNotMounted(mount: DataMount, point: String) throws {
    try cluster.up(DataFile(DataService("db", mount)), from: .on(1))
    let data = cluster.data(of: "shop_db")
    cluster.reboot(1, without: point)
    try cluster.settle()
    #expect(try cluster.task(of: "shop_db").status.state == .waiting)
    cluster.reboot(1)
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func scalingDoesNotRecreateAMissingPath() throws {
    try cluster.up(DataFile(DataService("db", .path("/mnt/db"))), from: .on(1))
    cluster.reboot(1, without: "/mnt")
    for replicas in [0, 1] {
      #expect(try cluster.scale("shop_db", to: replicas).text(.dataMissing).contains("a new task of shop_db waits"))
      try cluster.settle()
    }
    #expect(try cluster.task(of: "shop_db").status.state == .waiting)
  }

  @Test func aNewConstraintMovesAServiceToANodeThatHasItsPath() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db")), machine: 1))
    let copy = cluster.judge.write("/srv/db", on: cluster.machine(2))
    let findings = try cluster.up(DataFile(DataService("db", .path("/srv/db")), machine: 2))
    #expect(findings.text(.dataLeftBehind).contains("/srv/db on node n1"))
    #expect(cluster.data(of: "shop_db") == [copy])
  }

  @Test func aDeployRecreatesAMissingPathAndWarns() throws {
    let file = DataFile(DataService("db", .path("/mnt/db")))
    try cluster.up(file, from: .on(1))
    cluster.reboot(1, without: "/mnt")
    try cluster.settle()
    #expect(try cluster.up(file).text(.dataMissing).contains("/mnt/db on node n1 had data and is missing"))
    #expect(cluster.nodes(of: "shop_db") == ["n1"])
  }

  @Test func aGlobalServiceWithABindVolumeMountsTheLocalDirectoryOnEachNode() throws {
    try cluster.choose(.init(path: DataMount.device, user: "shop_db"), on: 1)
    try cluster.up(DataFile(DataService("agent", .bindVolume("device"), replicas: nil)))
    #expect(cluster.data(of: "shop_agent") == cluster.machines.map { $0.disk.markers[DataMount.device] })
  }

  @Test func renamingAVolumeSaysWhichDataIsLeftBehind() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    let findings = try cluster.up(DataFile(DataService("db", .volume("files"))))
    #expect(
      findings.text(.dataLeftBehind).contains("volume shop_data on node n1 is left behind; it was /m0 of shop_db"))
    #expect(findings.text(.dataLeftBehind).contains("with 'name: shop_data'"))
    #expect(findings.text(.dataNew).contains("volume shop_files"))
  }

  @Test func renamingAServiceReportsThatTheVolumeDeclaredByItsImageIsLeftBehind() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"), image: "db:1")))
    let findings = try cluster.up(DataFile(DataService("store", .volume("data"), image: "db:1")), prunes: true)
    #expect(findings.text(.dataLeftBehind).contains("it was /var/lib/db of shop_db"))
    #expect(findings.text(.dataKept).contains("volume shop_data on node n1, with its data"))
  }

  @Test func mountingAVolumeInsideAVolumeDeclaredByTheImageKeepsBoth() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"), image: "db:1"), stack: nil))
    var spec = try cluster.find("db").spec
    spec.task.container.mounts[0].target = "\(DataService.imageVolume)/data"
    let findings = try cluster.update("db", .with { $0.spec = spec.wire })
    #expect(findings.text(.dataKept).contains("/var/lib/db of db is volume db.1-"))
    #expect(findings.text(.dataKept).contains("/var/lib/db/data of db is volume data"))
  }

  @Test func reattachingAVolumeFromARejoinedMachineStartsTheTaskThatNeedsTheVolume() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    let data = cluster.data(of: "shop_db")
    try cluster.rejoin(1)
    try cluster.settle()
    #expect(
      try cluster.task(of: "shop_db").status.message.hasPrefix("volume shop_data is on node n1, which was removed"))
    try cluster.adopt(try #require(cluster.unknownVolumes.first))
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test(
    arguments: [DataMount.path("/srv/db"), .path("./data"), .volume("data"), .anonymous], [DataClient.on(2), .laptop])
  func anUpgradeMovesNoDataAndARedeployRestartsNoTask(mount: DataMount, client: DataClient) throws {
    let cluster = try DataCluster(isOld: true)
    let file = DataFile(DataService("db", mount))
    try cluster.up(file, from: client)
    let starts = cluster.starts
    let data = cluster.data(of: "shop_db")
    #expect(!cluster.records.contains { $0.isPath })
    try cluster.upgrade()
    try cluster.settle()
    #expect(cluster.records.map(\.nodeID) == cluster.nodes(of: "shop_db"))
    try cluster.up(file, from: .on(1, "/home/fresh"))
    #expect(cluster.starts == starts)
    try cluster.down()
    try cluster.up(file)
    #expect(cluster.data(of: "shop_db") == data)
  }
}

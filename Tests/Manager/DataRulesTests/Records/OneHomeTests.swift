import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// Neither a reboot nor an edit separates a service from the data in its image's `VOLUME`.
@Suite struct OneHomeTests {
  let cluster: DataCluster
  let database = DataService("db", image: "db:1")

  init() throws { cluster = try DataCluster() }

  private func deployDatabase() throws -> Marker {
    try cluster.up(DataFile(database), from: .on(1))
    try #require(cluster.nodes(of: "shop_db") == ["n1"])
    return try #require(cluster.data(of: "shop_db").first)
  }

  @Test(arguments: [DataMount.anonymous, .existingPath, .volume("data"), .path("/srv/db")], [false, true])
  func aTaskWithDataWaitsForItsNodeToReboot(mount: DataMount, isUpdated: Bool) throws {
    try cluster.up(DataFile(DataService("db", mount), stack: nil), from: .on(1))
    let data = cluster.data(of: "db")
    try cluster.shutDown(1)
    if isUpdated { try cluster.restart("db") }
    try cluster.settle()
    #expect(cluster.nodes(of: "db").isEmpty)
    #expect(try cluster.task(of: "db").status.message.hasSuffix("which is rebooting") == isUpdated)
    try cluster.reconnect(1)
    try cluster.settle()
    #expect(cluster.data(of: "db") == data)
  }

  @Test(arguments: [DataMount.anonymous, .existingPath, .volume("data"), .path("/srv/db")], [false, true])
  func anOnlyReplicaWaitsForItsLostNode(mount: DataMount, isUpdated: Bool) throws {
    var file = DataFile(DataService("db", mount))
    try cluster.up(file, from: .on(1))
    let data = cluster.data(of: "shop_db")
    try cluster.cutOff(1)
    try cluster.settle()
    if isUpdated {
      file.services[0].image = "db:2"
      try cluster.up(file)
    }
    #expect(cluster.nodes(of: "shop_db").allSatisfy { $0 == "n1" })
    try cluster.reconnect(1)
    try cluster.settle()
    #expect(cluster.data(of: "shop_db").first == data.first)
  }

  @Test func aTaskWithDataStaysOnItsNodeWhileContainerdIsUnresponsive() throws {
    let data = try deployDatabase()
    var node = try #require(cluster.view.node("n1"))
    node.runtimeProblem = "containerd does not answer"
    try cluster.update { try $0.put(node) }
    try cluster.restart("shop_db")
    for _ in 0..<40 { try cluster.tick() }
    #expect(!cluster.nodes(of: "shop_db").contains("n2"))
    try cluster.reconnect(1)
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == [data])
  }

  @Test(arguments: [DataMount.path("./backups"), .path("/srv/backups"), .reads("./conf"), .volume("backups")])
  func aNewMountIsPlacedOnTheNodeWithTheServicesData(mount: DataMount) throws {
    let data = try deployDatabase()
    try cluster.up(DataFile(DataService("cron", mount), DataService("db", mount, image: "db:2")), from: .on(2))
    #expect(cluster.nodes(of: "shop_db") + cluster.nodes(of: "shop_cron") == ["n1", "n1"])
    #expect(cluster.data(of: "shop_db").contains(data))
  }

  @Test func aNewRelativePathIsPlacedOnTheNodeWhereTheServiceAlreadyHasData() throws {
    _ = try deployDatabase()
    cluster.judge.write("/home/a/shop/backups", on: cluster.machine(2))
    try cluster.deploy(DataFile(DataService("db", .path("./backups"), image: "db:1")), from: .on(2))
    #expect(try cluster.volume("./backups").nodeID == "n1")
  }

  @Test func mountingAVolumeOnAnotherNodeIsRefusedUntilTheVolumeMovesToTheServicesNode() throws {
    let data = try deployDatabase()
    try cluster.importVolume("common", on: 2)
    let file = DataFile(DataService("db", .external("common"), image: "db:1"))
    #expect(try cluster.refusal { try cluster.up(file) }.contains("'warren volume move common --to n1'"))
    try cluster.move(cluster.volume("common"), to: 1)
    try cluster.up(file)
    #expect(cluster.data(of: "shop_db").contains(data))
  }

  @Test func aConstraintCanMoveAServiceAwayFromAVolumeDeclaredByItsImage() throws {
    _ = try deployDatabase()
    let findings = try cluster.up(DataFile(database, machine: 2))
    #expect(findings.text(.dataMissing).contains("which its constraints exclude; its task may start without it"))
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
  }
}

import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// Which node a path is on, in the cases that the model has found.
@Suite struct PathPlacementTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func aDeployWarnsIfConstraintsExcludeTheNodeOfAnExistingBindVolume() throws {
    try cluster.choose(.init(path: DataMount.device, user: "shop_db"), on: 1)
    let db = DataService("db", .bindVolume("device"))
    try cluster.up(DataFile(db), from: .on(1))
    #expect(try cluster.up(DataFile(db, machine: 2)).text(.dataMissing).contains("which its constraints exclude"))
  }

  @Test func aNewServiceThatSharesAHostPathWithReplicatedAndGlobalServicesRunsOnTheReplicatedServicesNode() throws {
    let db = DataService("db", .path("/srv/db"))
    let agent = DataService("agent", .path("/srv/db"), replicas: nil)
    try cluster.up(DataFile(db, agent), from: .on(2))
    try cluster.up(DataFile(db, agent, DataService("web", .path("/srv/db"))))
    #expect(cluster.nodes(of: "shop_web") == ["n2"])
  }

  @Test func aNewPathIsPlacedOnANodeThatSatisfiesTheConstraintsOfItsService() throws {
    try cluster.cutOff(2)
    try cluster.up(DataFile(DataService("db")))
    try cluster.up(DataFile(DataService("db", .path("/srv/db")), machine: 2))
    try cluster.reconnect(2)
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
  }

  @Test func redeployingADeletedStackWarnsIfConstraintsExcludeTheNodeWithItsData() throws {
    let db = DataService("db", .path("/srv/db"))
    try cluster.up(DataFile(db), from: .on(1))
    try cluster.down()
    let findings = try cluster.up(DataFile(db, machine: 2))
    #expect(findings.text(.dataLeftBehind).contains("/srv/db on node n1 is left behind"))
  }

  @Test func replicasRedeployedAfterAClusterRestoreGetTheirDirectoriesBack() throws {
    let file = DataFile(DataService("db", .path("/srv/db"), replicas: 2), stack: nil)
    cluster.backUp()
    try cluster.up(file, from: .on(2))
    let data = cluster.data(of: "db")
    try cluster.restore()
    try cluster.up(file, from: .on(1))
    #expect(cluster.data(of: "db") == data)
  }

  @Test func theSlotsOfARenamedServiceKeepTheirDirectories() throws {
    var db = DataService("db", .path("/srv/db"))
    db.spreads = true
    try cluster.up(DataFile(db), from: .on(1))
    db.replicas = 2
    try cluster.up(DataFile(db))
    let data = cluster.data(of: "shop_db")
    db.name = "store"
    try cluster.up(DataFile(db), prunes: true)
    #expect(cluster.data(of: "shop_store") == data)
  }

  @Test func replicasThatShareANewVolumeRunOnOneNodeEvenIfTheirHostPathExistsOnEveryNode() throws {
    for machine in cluster.machines { cluster.judge.write("/srv/db", on: machine) }
    try cluster.up(DataFile(DataService("db", .path("/srv/db"), .volume("data"), replicas: 2), stack: nil))
    #expect(cluster.nodes(of: "db") == ["n1", "n1"])
  }

  @Test func servicesDeployedWhileAllNodesAreDownStillShareOneDirectory() throws {
    for number in 1...2 { try cluster.cutOff(number) }
    try cluster.up(DataFile(DataService("db", .path("/srv/db"), replicas: 2), DataService("job", .path("/srv/db"))))
    for number in 1...2 { try cluster.reconnect(number) }
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") + cluster.nodes(of: "shop_job") == ["n1", "n1", "n1"])
  }

  @Test func aNewRelativePathDoesNotMoveAServiceAwayFromItsAbsolutePath() throws {
    try cluster.up(DataFile(DataService("web", .path("/srv/www"))), from: .on(1))
    try cluster.up(DataFile(DataService("job", .path("/srv/www"), .path("./data"))), from: .on(2), prunes: true)
    #expect(cluster.nodes(of: "shop_job") == ["n1"])
  }

  @Test func aRollbackMountsTheCurrentDirectoryOfARelativePath() throws {
    try cluster.up(DataFile(DataService("db", .path("./data"))))
    try cluster.up(DataFile(DataService("db", .anonymous)))
    try cluster.delete(volume: cluster.volume("./data"))
    try cluster.up(DataFile(DataService("db", .anonymous), DataService("job", .path("./data"))), from: .on(1))
    try cluster.rollBack(service: "shop_db")
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == cluster.data(of: "shop_job"))
  }

  @Test func givingUpOneOfTwoHostPathsOnALostNodeReschedulesTheServiceWithoutEither() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db"), .path("/srv/www"))), from: .on(1))
    try cluster.cutOff(1)
    let findings = try cluster.release(cluster.volume("/srv/db"))
    try cluster.settle()
    #expect(findings.text(.dataLeftBehind).contains("/srv/www on node n1 is left behind"))
    #expect(try cluster.task(of: "shop_db").nodeID == "n2")
  }

  @Test func aServiceWaitsIfANewConstraintExcludesTheNodeWithItsData() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/www"))), from: .on(1))
    let db = DataService("db", .path("/srv/db"), .path("/srv/www"))
    try cluster.deploy(DataFile(db))
    let findings = try cluster.up(DataFile(db, machine: 2))
    #expect(findings.text(.dataMissing).contains("/srv/www on node n1, which its constraints exclude; its task waits"))
    #expect(cluster.nodes(of: "shop_db").isEmpty)
  }

  @Test func aGlobalServiceLeavesItsDataBehindOnANodeThatAConstraintExcludes() throws {
    let agent = DataService("agent", .path("/mnt/db"), replicas: nil)
    try cluster.up(DataFile(agent))
    cluster.reboot(1, without: "/mnt")
    let findings = try cluster.up(DataFile(agent, machine: 2))
    #expect(findings.text(.dataLeftBehind).contains("/mnt/db on node n1 is left behind"))
    #expect(try cluster.volume("n1:/mnt/db").hasData)
  }

  @Test(arguments: [DataMount.bindVolume("device"), .path(DataMount.device)])
  func aDeployRequiresChoosingANodeIfItsBindDirectoryHasFilesOnSeveralNodes(_ mount: DataMount) throws {
    let file = DataFile(DataService("db", mount))
    let refusal = try cluster.refusal { try cluster.up(file, from: .on(1)) }
    #expect(refusal.contains("node n1 (") && refusal.contains("node n2 ("))
    #expect(cluster.view.services.isEmpty && cluster.view.volumes.isEmpty)
    try cluster.choose(PathChoice(path: DataMount.device, user: "shop_db"), on: 2)
    try cluster.up(file, from: .on(1))
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
  }

  @Test func redeployingADeletedStackElsewhereWithUseLocalReportsTheOldDirectoryAsLeftBehind() throws {
    let db = DataService("db", .path("./data"))
    try cluster.up(DataFile(db), from: .on(1))
    try cluster.down()
    let refusal = #expect(throws: WarrenError.self) { try cluster.up(DataFile(db, machine: 2)) }
    #expect(refusal?.message.contains("which its constraints exclude") == true)
    let findings = try cluster.deploy(DataFile(db, machine: 2), from: .on(2), usesLocal: true)
    #expect(findings.text(.dataLeftBehind).contains("/home/a/shop/data on node n1 is left behind"))
  }

  @Test func aNewVolumeIsPlacedOnTheNodeThatTheNewConstraintNames() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    try cluster.up(DataFile(DataService("db", .volume("files")), machine: 2))
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
  }

  @Test func aDeployWarnsIfConstraintsExcludeTheNodeWithTheDataOfOneReplica() throws {
    var db = DataService("db", .path("/srv/db"), replicas: 2)
    db.spreads = true
    try cluster.up(DataFile(db), from: .on(1))
    try cluster.down()
    let findings = try cluster.up(DataFile(db, machine: 1))
    #expect(findings.text(.dataLeftBehind).hasPrefix("/srv/db on node n2 is left behind"))
  }

  @Test func aServiceWhoseRelativePathIsOnADownNodeStartsThereWhenTheNodeReturns() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    try cluster.cutOff(2)
    try cluster.up(DataFile(DataService("db", .path("./data"))), from: .on(2))
    try cluster.reconnect(2)
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
  }

  @Test func deployingAServiceThatOnlyReadsAMissingPathDoesNotRecreateThePath() throws {
    try cluster.up(DataFile(DataService("db", .path("/mnt/db"))), from: .on(1))
    cluster.reboot(1, without: "/mnt")
    let findings = try cluster.up(DataFile(DataService("backup", .reads("/mnt/db")), stack: nil))
    #expect(findings.text(.dataMissing).contains("which lacks it; is its disk mounted?"))
    #expect(cluster.nodes(of: "shop_db").isEmpty)
  }
}

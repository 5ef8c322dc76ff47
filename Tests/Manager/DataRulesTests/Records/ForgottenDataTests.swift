import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// Changes to paths and anonymous volumes that happened between the backup of the store and its restore.
@Suite struct ForgottenDataTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func replicasSpreadToDifferentNodesAfterABackupKeepTheirDataAfterAClusterRestore() throws {
    var db = DataService("db", .path("/srv/db"), replicas: 2)
    try cluster.deploy(DataFile(db), from: .on(1))
    cluster.backUp()
    db.spreads = true
    try cluster.up(DataFile(db))
    let data = cluster.data(of: "shop_db")
    try cluster.restore()
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func aSecondReplicaCanShareTheFirstReplicasDirectory() throws {
    var db = DataService("db", .path("/srv/db"))
    try cluster.up(DataFile(db), from: .on(1))
    try cluster.choose(PathChoice(path: "/srv/db", user: "shop_db.2"), on: 1)
    db.replicas = 2
    db.spreads = true
    try cluster.up(DataFile(db))
    #expect(cluster.nodes(of: "shop_db") == ["n1", "n1"])
  }

  @Test func aPathRestoredOntoAnotherNodeStaysThereAfterAClusterRestore() throws {
    try cluster.up(DataFile(DataService("db", .path("./data"))), from: .on(2))
    cluster.backUp()
    cluster.backUpVolumes()
    try cluster.cutOff(2)
    try cluster.restore(volume: cluster.volume("./data"))
    try cluster.settle()
    try cluster.reconnect(2)
    try cluster.settle()
    try cluster.restore()
    #expect(cluster.nodes(of: "shop_db") == ["n1"])
  }

  @Test func deployingWithUseLocalAfterAClusterRestoreReportsTheOldDirectoryAsLeftBehind() throws {
    let file = DataFile(DataService("db", .path("./data")), DataService("job", .path("./data")))
    cluster.backUp()
    try cluster.up(file, from: .on(1))
    try cluster.restore()
    let findings = try cluster.deploy(file, from: .on(2), usesLocal: true)
    #expect(findings.text(.dataLeftBehind).contains("/home/a/shop/data on node n1 is left behind"))
    try cluster.up(file, from: .on(2))
    #expect(cluster.nodes(of: "shop_db") + cluster.nodes(of: "shop_job") == ["n2", "n2"])
  }

  @Test func aClusterRestoreFindsAMovedVolumeWhileItsFormerNodeIsUnreachable() throws {
    try cluster.up(DataFile(DataService("db", .anonymous)))
    let data = cluster.data(of: "shop_db")
    cluster.backUp()
    try cluster.move(try #require(cluster.records.first), to: 2)
    try cluster.cutOff(1)
    try cluster.restore()
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func aRestoreDropsTheRecordOfADeletedAnonymousVolume() throws {
    try cluster.up(DataFile(DataService("db", .anonymous)))
    try cluster.up(DataFile(DataService("db", .anonymous), machine: 2))
    try cluster.up(DataFile(DataService("db", .anonymous)))
    cluster.backUp()
    try cluster.delete(volume: try #require(cluster.records.first { $0.nodeID == "n1" }), now: true)
    try cluster.restore()
    #expect(cluster.records.map(\.nodeID) == ["n2"])
  }

  @Test func afterAClusterRestoreADeployWarnsIfConstraintsExcludeTheNodeWithNewerData() throws {
    let db = DataService("db", .path("/srv/db"))
    try cluster.deploy(DataFile(db), from: .on(1))
    cluster.backUp()
    try cluster.settle()
    try cluster.restore(try #require(cluster.backups.last))
    #expect(try cluster.up(DataFile(db, machine: 2)).text(.dataMissing).contains("which its constraints exclude"))
  }

  @Test func aRelativePathRemappedAfterABackupKeepsItsNewDirectoryAfterAClusterRestore() throws {
    let file = DataFile(DataService("db", .path("./data")))
    try cluster.deploy(file, from: .on(1, "/mnt/b"))
    cluster.backUp()
    try cluster.up(file, from: .on(1))
    let data = cluster.data(of: "shop_db")
    try cluster.restore()
    #expect(cluster.data(of: "shop_db") == data)
  }
}

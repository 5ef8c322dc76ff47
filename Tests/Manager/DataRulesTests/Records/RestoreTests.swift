import ClusterModel
import DataRules
import Testing

@testable import ClusterStore
@testable import Dispatching
@testable import ManagerCore
@testable import ManagerTestKit

/// After a restore of the store, which is then older than the disks.
@Suite struct RestoreTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func aVolumeDeletedBeforeAClusterRestoreDoesNotBlockReschedulingItsService() throws {
    try cluster.up(DataFile(DataService("db", .anonymous)))
    try cluster.up(DataFile(DataService("db", .anonymous), machine: 2))
    try cluster.up(DataFile(DataService("db", .anonymous)))
    cluster.backUp()
    try cluster.delete(volume: try #require(cluster.records.first { $0.nodeID == "n1" }))
    try cluster.restore()
    try cluster.up(DataFile(DataService("db", .anonymous), machine: 1))
    #expect(cluster.nodes(of: "shop_db").contains("n1"))
  }

  @Test func afterARestoreAGlobalServiceFindsItsVolumeOnEveryNode() throws {
    let file = DataFile(DataService("agent", .volume("state"), replicas: nil))
    cluster.backUp()
    try cluster.up(file)
    let data = cluster.data(of: "shop_agent")
    try cluster.restore()
    try cluster.up(file)
    #expect(cluster.data(of: "shop_agent") == data)
  }

  @Test func aClusterRestoreKeepsAnImageDeclaredVolumeCreatedAfterTheBackup() throws {
    try cluster.deploy(DataFile(DataService("db", .path("/srv/db"), image: "db:1")))
    cluster.backUp()
    try cluster.settle()
    let data = cluster.data(of: "shop_db")
    try cluster.restore()
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test(arguments: [0, 1]) func aRestoreUsesTheAnonymousVolumeThatWasMountedLast(failoversBeforeBackup: Int) throws {
    try cluster.up(DataFile(DataService("db", .anonymous)))
    for (failovers, node) in [1, 2].enumerated() {
      if failovers == failoversBeforeBackup { cluster.backUp() }
      try cluster.cutOff(node)
      try cluster.settle()
      try cluster.reconnect(node)
      try cluster.settle()
    }
    let data = cluster.data(of: "shop_db")
    try cluster.restore()
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func afterAClusterRestoreADeployWarnsThatAnUnreachableNodeMayHaveNewerData() throws {
    let file = DataFile(DataService("db", .volume("data")))
    cluster.backUp()
    try cluster.up(file)
    try cluster.cutOff(1)
    try cluster.restore()
    #expect(try cluster.up(file).text(.dataMissing).contains("node n1 could not be asked"))
  }

  @Test func afterAClusterRestoreAServiceUsesTheHostDirectoryThatItMountedMostRecently() throws {
    let db = DataService("db", .path("/srv/db"))
    try cluster.deploy(DataFile(db), from: .on(2))
    cluster.backUp()
    try cluster.up(DataFile(db, machine: 1))
    let data = cluster.data(of: "shop_db")
    try cluster.restore()
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func afterAClusterRestoreADeployWarnsIfAPathOfAGlobalServiceIsMissing() throws {
    let file = DataFile(DataService("agent", .path("/mnt/db"), replicas: nil))
    cluster.backUp()
    try cluster.up(file)
    try cluster.restore()
    cluster.reboot(1, without: "/mnt")
    #expect(try cluster.up(file).text(.dataMissing).contains("/mnt/db on node n1 had data and is missing"))
  }

  @Test func aVolumeOfADeletedGlobalServiceIsNotRestoredOnAnotherNode() throws {
    try cluster.up(DataFile(DataService("agent", .volume("state"), replicas: nil), machine: 1))
    cluster.backUpVolumes()
    try cluster.down()
    try cluster.cutOff(1)
    let refusal = try cluster.refusal { try cluster.restore(volume: cluster.volume("shop_state")) }
    #expect(refusal.contains("a global service mounts it only on node n1"))
  }

  @Test func aWorkerIsNotifiedWhenTheDataOfItsTaskHasBeenVerified() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    let verified = try cluster.task(of: "shop_db")
    var held = verified
    held.awaitsVerification = true
    var changes: [NodeID: NodeChanges] = [:]
    NodeChanges.note(old: held, new: verified, in: &changes)
    #expect(changes.values.flatMap(\.updated.values) == [verified])
  }

  @Test func aVolumeThatWasMovedAfterTheBackupIsFound() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    let data = cluster.data(of: "shop_db")
    cluster.backUp()
    try cluster.move(cluster.volume("shop_data"), to: 2)
    try cluster.settle()
    try cluster.restore()
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func afterAClusterRestoreAnImportCannotOverwriteAVolumeCreatedSinceTheBackup() throws {
    cluster.backUp()
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    try cluster.restore()
    let refusal = try cluster.refusal { try cluster.importVolume("shop_data", on: 2) }
    #expect(refusal.hasPrefix("volume shop_data has data already"))
  }

  @Test func afterAClusterRestoreTheNodeReportsWhenAVolumeWasLastUsed() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    cluster.backUp()
    try cluster.restart("shop_db")
    try cluster.settle()
    let usedAt = try cluster.volume("shop_data").usedAt
    try cluster.restore(try #require(cluster.backups.last))
    #expect(try cluster.volume("shop_data").usedAt == usedAt)
  }
}

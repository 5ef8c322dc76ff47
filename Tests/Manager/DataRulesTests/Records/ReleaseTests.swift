import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// A release gives up no more data than it must, and reports what it gives up.
@Suite struct ReleaseTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func givingUpAPathsDataDoesNotMoveTheOtherDataOfAServiceThatMountsThePathReadOnly() throws {
    let db = DataService("db", .path("/srv/db"), .reads("/srv/www"))
    try cluster.up(DataFile(db, DataService("web", .path("/srv/www"))), from: .on(1))
    try cluster.release(cluster.volume("/srv/www"))
    #expect(try cluster.volume("/srv/db").nodeID == "n1")
    #expect(try cluster.volume("/srv/db").hasUser("shop_db"))
  }

  @Test func givingUpOnePathsDataKeepsTheServicesRecordOfAPathThatItMountedEarlier() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/www"))), from: .on(1))
    try cluster.up(DataFile(DataService("db", .path("/srv/db"))))
    try cluster.release(cluster.volume("/srv/db"))
    #expect(try cluster.volume("/srv/www").hasUser("shop_db"))
  }

  @Test func givingUpOnePathOfAScaledDownReplicaKeepsTheRecordsOfItsOtherPaths() throws {
    let file = DataFile(DataService("db", .path("/srv/db"), .path("/srv/www"), replicas: 2), stack: nil)
    try cluster.up(file, from: .on(1))
    try cluster.scale("db", to: 1)
    try cluster.settle()
    try cluster.release(cluster.volume("n2:/srv/db"))
    #expect(try cluster.volume("n2:/srv/www").hasUser("db", slot: 2))
  }

  @Test func givingUpAPathsDataIsRefusedIfUnstartedServicesThatShareDataWouldBeSeparated() throws {
    let db = DataService("db", .path("/srv/db"), .path("/srv/www"))
    try cluster.deploy(DataFile(db, DataService("job", .path("/srv/db"))), from: .on(1))
    #expect(try cluster.refusal { try cluster.release(cluster.volume("/srv/www")) }.contains("cannot be released"))
  }

  @Test func givingUpANestedPathsDataReschedulesAllOfItsWritersOntoOneOtherNode() throws {
    let db = DataService("db", .path("/srv/db"), .path("/srv/db/wal"))
    try cluster.up(DataFile(db, DataService("job", .path("/srv/db/wal"))), from: .on(1))
    let inner = try cluster.volume("/srv/db/wal")
    let refusal = try cluster.refusal { try cluster.release(cluster.volume("/srv/db")) }
    #expect(refusal.hasSuffix("warren volume release \(inner.id)"))
    try cluster.release(inner)
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") == cluster.nodes(of: "shop_job"))
    #expect(cluster.nodes(of: "shop_db").count == 1 && cluster.nodes(of: "shop_db") != ["n1"])
  }

  @Test func givingUpAnUnusedPathReportsThatItsFilesRemainOnTheNode() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/www"))), from: .on(1))
    try cluster.up(DataFile(DataService("db", .path("/srv/db"))))
    let findings = try cluster.release(cluster.volume("/srv/www"))
    #expect(findings.map(\.text) == ["no service uses /srv/www on node n1; its files stay there"])
  }

  @Test func givingUpABindVolumeLetsItsServiceRunOnTheMachineThatRejoinedUnderANewName() throws {
    try cluster.choose(PathChoice(path: DataMount.device, user: "shop_db"), on: 1)
    try cluster.up(DataFile(DataService("db", .bindVolume("device"), .volume("data"))))
    try cluster.rejoin(1)
    try cluster.release(cluster.volume("shop_device"))
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") == ["n1r1"])
  }

  @Test func givingUpAPathOnARemovedNodeWarnsIfAnotherServiceWritesToThatPathOnTheNewNode() throws {
    try cluster.deploy(DataFile(DataService("one", .path("/srv/db")), stack: nil), from: .on(2))
    try cluster.deploy(DataFile(DataService("db", .path("/srv/db")), machine: 1))
    try cluster.rejoin(2)
    try cluster.tick()
    #expect(try cluster.release(cluster.volume("n2:/srv/db")).text(.dataShared).contains("shop_db"))
  }

  @Test func aRelativePathIsNotDeletedWhileANestedPathIsMounted() throws {
    try cluster.up(DataFile(DataService("db", .path("./data"))), from: .on(1))
    try cluster.up(DataFile(DataService("db", .path("./data/db"))), from: .on(1))
    let refusal = try cluster.refusal { try cluster.delete(volume: cluster.volume("./data")) }
    #expect(refusal.contains("is in use by service shop_db"))
  }

  @Test func aRecreatedServiceRunsOnTheNodeToWhichItsSharedPathWasReassigned() throws {
    let db = DataService("db", .path("/srv/db"), .path("/srv/www"))
    let file = DataFile(db, DataService("job", .path("/srv/db")))
    try cluster.up(file, from: .on(1))
    try cluster.up(DataFile(db), prunes: true)
    try cluster.release(cluster.volume("/srv/www"))
    try cluster.up(file)
    #expect(cluster.nodes(of: "shop_db") + cluster.nodes(of: "shop_job") == ["n2", "n2"])
  }
}

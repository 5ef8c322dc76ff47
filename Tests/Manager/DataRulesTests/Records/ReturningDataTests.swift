import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// Data that a service or a node comes back to.
@Suite struct ReturningDataTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test func aNeverMountedPathIsNoLongerMarkedAsLostOnceItsNodeReconnects() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    cluster.backUpVolumes()
    try cluster.cutOff(1)
    try cluster.up(DataFile(DataService("db", .volume("data"), .path("/srv/db"))))
    try cluster.restore(volume: cluster.volume("shop_data"))
    #expect(try cluster.volume("/srv/db").hold == .lost)
    try cluster.reconnect(1)
    #expect(try cluster.volume("/srv/db").hold == nil)
  }

  @Test func aRollbackRemountsTheEarlierAnonymousVolume() throws {
    let first = try leaveAnAnonymousVolume()
    try perform("rollBackService shop_db; wait")
    #expect(cluster.data(of: "shop_db") == first)
  }

  @Test(arguments: [true, false])
  func aRedeployIsRefusedUntilAnOldAnonymousVolumeOnAnotherNodeIsMovedOrGivenUp(moved: Bool) throws {
    let first = try leaveAnAnonymousVolume()
    let second = cluster.data(of: "shop_db")
    let deploy = "deploy shop from=2:/home/a | db db:1 1 anonymous; wait"
    let earlier = try #require(cluster.records.first { $0.nodeID == "n1" }).name
    #expect(try cluster.refusal { try perform(deploy) }.contains("'warren volume move \(earlier) --to n2'"))
    try perform(moved ? "move shop_db.1:/anonymous@n1 2; wait" : "release shop_db.1:/anonymous@n1; wait")
    try perform(deploy)
    #expect(cluster.data(of: "shop_db").last == second.last)
    #expect((cluster.data(of: "shop_db").first == first.first) == moved)
  }

  @Test func redeployingAnEarlierImageIsRefusedIfItsVolumeIsOnAnotherNode() throws {
    _ = try leaveAnAnonymousVolume()
    try perform("rollBackService shop_db; wait")
    let unused = try #require(cluster.records.first { $0.nodeID == "n2" }).name
    let refusal = try cluster.refusal { try perform("deploy shop from=2:/home/a | db db:1 1 anonymous") }
    #expect(refusal.contains("'warren volume move \(unused) --to n1'"))
    #expect(refusal.contains("'warren volume release \(unused)'"))
  }

  /// Makes the slot leave its `/anonymous` on n1, and get the `VOLUME` of another image on n2.
  /// - Returns: the data on n1.
  private func leaveAnAnonymousVolume() throws -> [Marker] {
    try perform("deploy shop from=2:/home/a | db app:1 1 anonymous; wait")
    try #require(cluster.nodes(of: "shop_db") == ["n1"])
    let data = cluster.data(of: "shop_db")
    try perform("deploy shop only=2 from=2:/home/a | db db:1 1; wait")
    try #require(cluster.nodes(of: "shop_db") == ["n2"])
    return data
  }

  private func perform(_ trace: String) throws {
    for step in try DataStep.parse(trace: trace) { try step.perform(on: cluster) }
  }

  @Test func aServiceUsesItsReattachedOldVolumeRatherThanANewerVolumeAfterANodeRename() throws {
    let file = DataFile(DataService("db", .volume("data")), machine: 1)
    try cluster.up(file)
    let data = cluster.data(of: "shop_db")
    try cluster.release(cluster.volume("shop_data"))
    try cluster.settle()
    try cluster.down()
    try cluster.adopt(try #require(cluster.unknownVolumes.first))
    try cluster.rejoin(1)
    try cluster.up(file)
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func restoringAGlobalServicesAnonymousVolumeIsRefusedIfTheNodeHasAReplacementVolume() throws {
    try cluster.up(DataFile(DataService("agent", .anonymous, replicas: nil)))
    cluster.backUpVolumes()
    try cluster.rejoin(1)
    try cluster.settle()
    try cluster.down()
    let volume = try #require(cluster.records.first { $0.nodeID == "n1" })
    #expect(try cluster.refusal { try cluster.restore(volume: volume) }.contains("has its own volume on node"))
  }

  @Test func remountingAHostPathIsRefusedIfTheServicesAnonymousVolumeHasLeftThatNode() throws {
    try cluster.up(DataFile(DataService("db", .existingPath, image: "db:1")), from: .on(1))
    try cluster.up(DataFile(DataService("db", image: "db:1")))
    try cluster.move(try #require(cluster.records.first { !$0.isPath }), to: 2)
    try cluster.settle()
    let refusal = try cluster.refusal { try cluster.up(DataFile(DataService("db", .existingPath, image: "db:2"))) }
    #expect(refusal.contains("is on node n2, but it has had /opt/existing on node n1"))
  }

  @Test func aRollbackDoesNotReturnARelativePathToItsFormerDirectory() throws {
    let file = DataFile(DataService("db", .path("./data")), DataService("job", .reads("./data")))
    try cluster.up(file, from: .on(1))
    var newer = file
    for index in newer.services.indices { newer.services[index].image = "app:2" }
    try cluster.deploy(newer, from: .on(2), usesLocal: true)
    try cluster.settle()
    let data = cluster.data(of: "shop_db")
    for service in ["shop_db", "shop_job"] { try cluster.rollBack(service: service) }
    try cluster.settle()
    #expect(try cluster.task(of: "shop_job").spec.container.image == "app:1")
    #expect(cluster.nodes(of: "shop_job") == ["n2"] && cluster.data(of: "shop_db") == data)
  }

  @Test func deployingWithUseLocalReportsTheOldDirectoryAsLeftBehindEvenIfItIsUnmounted() throws {
    let file = DataFile(DataService("db", .path("./data")))
    try cluster.up(file, from: .on(1))
    try cluster.deploy(file, from: .on(1, "/mnt/b"), usesLocal: true)
    try cluster.settle()
    try cluster.up(DataFile(DataService("db")))
    let findings = try cluster.deploy(file, from: .on(1), usesLocal: true)
    #expect(findings.text(.dataLeftBehind).contains("/mnt/b/shop/data on node n1 is left behind"))
  }

  @Test func aPathIsNotRecordedAsHavingDataOnTheNodeOfARemovedReplica() throws {
    try cluster.up(DataFile(DataService("db", .anonymous, replicas: 2), stack: nil))
    try cluster.up(DataFile(DataService("db", .path("/srv/db")), stack: nil))
    try cluster.update { try $0.forgetMigrations() }
    try cluster.migrate()
    #expect(cluster.records.filter { $0.isPath && $0.hasData }.map(\.nodeID) == cluster.nodes(of: "db"))
  }

  @Test func makingAMountWritableAgainWarnsIfItsEarlierDataIsOnADownNode() throws {
    let writer = DataFile(DataService("one", .path("/srv/db")), stack: nil)
    try cluster.up(writer, from: .on(1))
    try cluster.up(DataFile(DataService("one", .reads("/srv/db")), stack: nil, machine: 2))
    try cluster.cutOff(1)
    #expect(try cluster.up(writer).text(.dataMissing).contains("/srv/db on node n1, which is down"))
  }

  @Test func aStackRollbackRunsAServiceOnTheNodeThatNowHasItsPath() throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db"))), from: .on(1))
    try cluster.up(DataFile(DataService("web", .path("/srv/db")), machine: 2), prunes: true)
    try cluster.rollBack(stack: "shop")
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
  }
}

import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Protection

/// Single cases on the model's shared file system.
@Suite struct SharedPathTests {
  private let cluster: DataCluster
  private let db = DataService("db", .path("/nfs/db"))

  init() throws { cluster = try DataCluster(machines: 3) }

  private func home() throws -> Int { try #require(cluster.reach(cluster.nodes(of: "shop_db").first)).number }

  @Test func aPathThatWasRecordedWithoutAProofKeepsItsNodeAndItsTaskWhenADeployProvesIt() throws {
    cluster.judge.shared.provesPaths = false
    try cluster.choose(.init(path: "/nfs/db", user: "shop_db"), on: 3)
    try cluster.up(DataFile(db))
    let record = try #require(cluster.records.first)
    let task = try cluster.task(of: "shop_db")
    #expect(record.shared == nil && task.nodeID == "n3")
    cluster.judge.shared.provesPaths = true
    try cluster.up(DataFile(db))
    #expect(cluster.records.map(\.id) == [record.id] && cluster.records[0].nodeID == "n3")
    #expect(cluster.records[0].shared?.mounts.count == 3)
    #expect(try cluster.task(of: "shop_db").id == task.id && cluster.starts.count == 1)
    try cluster.drain(3)
    #expect(try home() != 3)
  }

  @Test(arguments: ["drain", "reboot", "constraint"]) func writersMoveTogetherWithTheirData(cause: String) throws {
    var file = DataFile(db, DataService("web", .expects("/nfs/db")))
    try cluster.up(file)
    let old = try home()
    file.machine = old % 3 + 1
    switch cause {
    case "drain": try cluster.drain(old)
    case "constraint": try cluster.deploy(file)
    default:
      // The writers need longer to stop than `shutDown` gives them.
      var node = try #require(cluster.view.node(cluster.machine(old).id))
      node.orderedRestart = OrderedRestart(.reboot, orderedAt: cluster.now)
      try cluster.update { try $0.put(node) }
    }
    try cluster.settle()
    #expect(try home() != old)
    #expect(cluster.nodes(of: "shop_web") == cluster.nodes(of: "shop_db"))
    #expect(cluster.data(of: "shop_db") == [0] && cluster.data(of: "shop_web") == [0])
  }

  @Test(arguments: [DataMount.path("/nfs/db"), .expects("/nfs/db")])
  func aLostNodesWriterWaitsInEitherSyntax(mount: DataMount) throws {
    let findings = try cluster.up(DataFile(DataService("db", mount)))
    #expect(findings.text(.standby).contains("waits for it"))
    #expect(findings.text(.standby).contains("failover: auto"))
    try cluster.cutOff(home())
    try cluster.settle()
    #expect(cluster.starts.count == 1)
  }

  @Test func deployReplicasSpreadsAServiceOnlyOverAPathThatIsNewToIt() throws {
    var db = DataService("db", .path("/nfs/db"), replicas: 3)
    var web = DataService("web", .path("/nfs/www"), replicas: 3)
    try cluster.up(DataFile(db))
    db.hasDeployReplicas = true
    web.hasDeployReplicas = true
    try cluster.up(DataFile(db, web))
    #expect(Set(cluster.nodes(of: "shop_db")).count == 1)
    #expect(Set(cluster.nodes(of: "shop_web")).count > 1)
  }

  @Test(arguments: [BackupPolicy.Method.copy, .live, .command])
  func writersOnSeveralNodesAreBackedUpOnlyLiveOrByACommand(method: BackupPolicy.Method) throws {
    var web = DataService("web", .path("/nfs/www"), replicas: 2)
    web.spreads = true
    try cluster.up(DataFile(db, web))
    var view = cluster.view
    for var record in cluster.records {
      record.backup = BackupPolicy(method)
      view.set(record)
    }
    let entries = BackupCoverage(view).entries.sorted(on: \.item.volume.path)
    try #require(entries.map(\.item.volume.path) == ["/nfs/db", "/nfs/www"])
    #expect(entries[0].exclusion == nil && entries[0].item.volume.nodeID == cluster.nodes(of: "shop_db").first)
    #expect(entries[1].exclusion?.contains("--backup-live") == (method == .copy ? true : nil))
  }
}

import ClusterModel
import Testing

@testable import ClusterStore
@testable import Manager

/// Two tasks write to one directory only if one file or one command asked for both.
@Suite struct OneWriterTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  @Test(arguments: [nil, 2]) func sharingIsWarnedOfBeforeTheSchedulerHasChosenTheNodes(replicas: Int?) throws {
    try cluster.up(DataFile(DataService("db", .path("/srv/db")), machine: 2))
    let other = DataService("agent", .path("/srv/db/wal"), replicas: replicas)
    let findings = try cluster.deploy(DataFile(other, stack: nil), from: .on(1))
    #expect(findings.text(.dataShared).contains("shop_db of stack shop"))
  }

  @Test func aRenameIsRefusedThoughTheOldServiceHasNoTaskYet() throws {
    try cluster.deploy(DataFile(DataService("db", .volume("data"))))
    let refusal = try cluster.refusal { try cluster.deploy(DataFile(DataService("store", .volume("data")))) }
    #expect(refusal.contains("deploy with --prune"))
  }
}

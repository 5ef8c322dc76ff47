import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerTestKit

/// The only node that has the directory of a new `o=bind` volume is down.
@Suite struct BindVolumeTests {
  let cluster: DataCluster
  let db = DataService("db", .bindVolume("device"))

  init() throws {
    cluster = try DataCluster()
    for machine in cluster.machines.dropFirst() { machine.disk.remove(DataMount.device) }
    cluster.judge.noteLoss(of: Array(cluster.judge.live))
    try cluster.cutOff(1)
  }

  @Test func aNewBindVolumeIsRefusedIfItsDirectoryMayBeOnADownNode() throws {
    #expect(try cluster.refusal { try cluster.up(DataFile(db)) }.contains("node n1 could not be asked"))
    #expect(cluster.view.volumes.isEmpty)
    try cluster.reconnect(1)
    try cluster.up(DataFile(db))
    #expect(cluster.nodes(of: "shop_db") == ["n1"])
  }

  @Test func aNewBindVolumeIsRefusedIfConstraintsExcludeTheNodeThatHasItsDirectory() throws {
    try cluster.reconnect(1)
    #expect(try cluster.refusal { try cluster.up(DataFile(db, machine: 2)) }.contains("exclude node n1"))
  }

  @Test func aServiceWithABindVolumeConstrainedToADownNodeStartsThereWhenTheNodeReturns() throws {
    try cluster.up(DataFile(db, machine: 1))
    try cluster.reconnect(1)
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") == ["n1"])
  }
}

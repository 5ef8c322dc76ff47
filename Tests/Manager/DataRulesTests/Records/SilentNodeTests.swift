import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import NodeMembership
@testable import Protection

/// The store is restored while n2, to which the data has gone since the backup, does not answer.
@Suite struct SilentNodeTests {
  let cluster: DataCluster
  let older: [Marker]
  let newer: [Marker]

  init() throws {
    cluster = try DataCluster()
    let file = DataFile(DataService("db", .path("./data")))
    try cluster.up(file, from: .on(1))
    try cluster.up(DataFile(DataService("db", .volume("data")), stack: "blog", machine: 1))
    older = cluster.data(of: "shop_db")
    cluster.backUp()
    try cluster.deploy(file, from: .on(2), usesLocal: true)
    try cluster.settle()
    newer = cluster.data(of: "shop_db")
    try cluster.cutOff(2)
    cluster.machine(2).containers = []
    try cluster.restore()
  }

  @Test func afterAClusterRestoreATaskWaitsForTheSilentNodeThatHasNewerData() throws {
    #expect(try cluster.task(of: "shop_db").dataFindings.map(\.remedy) == [.adopt])
    try cluster.reconnect(2)
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == newer)
    #expect(!DataUpkeep.needsSurvey(cluster.view) { _ in true })
    let stateless = DataFile().spec(of: DataService("web"), from: .laptop)
    #expect(DataSurvey.pathsToSurvey(for: [stateless], in: cluster.view) == nil)
  }

  @Test func aClusterRestoreDoesNotRestartATaskThatIsStillRunning() {
    #expect(cluster.nodes(of: "blog_db") == ["n1"])
    #expect(cluster.starts.count { $0.hasPrefix("blog_db") } == 1)
  }

  @Test func olderDataThatTheUserChoseAndUsedIsKeptWhenANodeWithNewerDataReconnects() throws {
    try cluster.followChoices()
    try cluster.settle()
    try cluster.reconnect(2)
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == older)
  }

  @Test func dataInUseIsNotReplacedWhenARemovedMachineRejoins() throws {
    cluster.judge.forget(newer)
    try cluster.scale("shop_db", to: 0)
    let node = try #require(cluster.view.node("n2"))
    try cluster.update { try NodeRemoval.removeNode(node, in: &$0) }
    try cluster.reconnect(1)
    #expect(cluster.view.awaitedNodes.isEmpty)
    try cluster.rejoin(2)
    try cluster.scale("shop_db", to: 1)
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == older)
  }

  @Test func olderDataThatTheUserChoseButNeverUsedIsReplacedWhenANodeWithNewerDataReconnects() throws {
    let record = try cluster.volume("./data")
    try cluster.update { try Rebinding.keep(record, in: &$0) }
    try cluster.reconnect(2)
    try cluster.settle()
    #expect(cluster.data(of: "shop_db") == newer)
  }

  @Test func backupsCoverOnlyDataInUseWhileANodeIsUnreachableAfterAClusterRestore() {
    let saved = BackupCoverage(cluster.view).entries.filter { $0.exclusion == nil }
    #expect(saved.map(\.item.volume.name) == ["blog_data"])
  }

  @Test func afterAClusterRestoreAVolumeImportIsRefusedWhileANodeIsSilent() throws {
    #expect(try cluster.refusal { try cluster.importVolume("files", on: 1) }.contains("n2 may have newer data"))
  }

  @Test func afterAClusterRestoreATaskThatMountsAnExistingPathWaitsForSilentNodes() throws {
    try cluster.up(DataFile(DataService("one", .existingPath), stack: nil))
    #expect(try cluster.task(of: "one").dataFindings.map(\.remedy) == [.adopt])
  }

  @Test func afterAClusterRestoreNewTasksAvoidANodeThatHasNotReportedItsData() throws {
    var node = try #require(cluster.view.node("n2"))
    node.state = .ready
    try cluster.update { try $0.put(node) }
    try cluster.up(DataFile(DataService("web", replicas: 2), stack: nil))
    #expect(cluster.nodes(of: "web") == ["n1", "n1"])
  }

  @Test(arguments: [
    "move blog_data@n1 2", "deleteVolume blog_data@n1", "deleteStack blog volumes",
    "deploy blog only=1 from=0:/home/a | db app:1 1 volume:files",
    "deploy blog only=2 from=0:/home/a | db app:1 1 volume:data",
    "deploy blog only=1 from=0:/home/a prune | web app:1 1",
  ])
  func afterAClusterRestoreDataCannotBeMovedOrDeletedWhileANodeIsSilent(_ command: String) throws {
    let step = try #require(try DataStep.parse(trace: command).first)
    let refusal = try cluster.refusal { try step.perform(on: cluster) }
    #expect(refusal.hasSuffix("warren node remove n2 --force"))
    try cluster.reconnect(2)
    #expect(try !cluster.refusal { try step.perform(on: cluster) }.contains("the cluster was restored"))
  }

  @Test func aDeployWithUnchangedMountsIsAllowedWhileANodeIsUnreachableAfterAClusterRestore() throws {
    try cluster.deploy(DataFile(DataService("db", .volume("data"), image: "app:2"), stack: "blog", machine: 1))
    #expect(try cluster.find("blog_db").spec.task.container.image == "app:2")
  }
}

import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit

/// Which nodes the real proof takes to have one directory.
@Suite struct PathProofTests {
  private let cluster: DataCluster
  private let local = NodeMount(point: "/")

  init() throws { cluster = try DataCluster(machines: 4) }

  private var groups: Set<Set<NodeID>> {
    Set(cluster.inspectMounts(of: ["/nfs/db"]).proofs["/nfs/db"]?.groups.map { Set($0.keys) } ?? [])
  }

  @Test func aServerThatHasTheFilesOnItsOwnDiskSharesThemWithItsClients() throws {
    cluster.machine(1).shareMount = local
    #expect(groups == [["n1", "n2", "n3", "n4"]])
    try cluster.up(DataFile(DataService("db", .path("/nfs/db"))))
    #expect(cluster.records.map(\.shared?.server) == ["n1"])
  }

  @Test func ofTwoLocalFileSystemsWithTheSameFilesNeitherCounts() {
    for number in 1...2 { cluster.machine(number).shareMount = local }
    #expect(groups == [["n3", "n4"]])
    for number in 3...4 { cluster.machine(number).shareMount = local }
    #expect(groups.isEmpty)
  }

  @Test func twoExportsWithTheSameTypeAndSourceAreTwoDirectories() throws {
    let other = ModelShare()
    other.disk.make("/nfs/db", marker: 100)
    for number in [2, 4] { cluster.machine(number).share = other }
    #expect(groups == [["n1", "n3"], ["n2", "n4"]])
    #expect(cluster.machines.allSatisfy { $0.share.tokens.isEmpty })
    let refusal = try cluster.refusal { try cluster.deploy(DataFile(DataService("db", .path("/nfs/db")))) }
    #expect(refusal.contains("volume adopt"))
  }

  @Test func aProofThatCannotWriteItsTokenSaysSo() throws {
    let share = cluster.machine(1).share
    share.refusesTokens = true
    let findings = try cluster.up(DataFile(DataService("db", .path("/nfs/new"))))
    #expect(findings.text(.standby).contains("could not create a file there"))
    share.disk.make("/nfs/db", marker: 100)
    let refusal = try cluster.refusal {
      try cluster.deploy(DataFile(DataService("db", .path("/nfs/db")), stack: "blog"))
    }
    #expect(refusal.contains("could not create a file there"))
  }

  @Test(arguments: [true, false]) func aRemovedNodeIsForgotten(isPathInUse: Bool) throws {
    try cluster.up(DataFile(DataService("db", .path("/nfs/db"))))
    cluster.reboot(4, without: ModelShare.point)
    try cluster.settle()
    if !isPathInUse { try cluster.down() }
    try cluster.cutOff(4)
    try cluster.update { try $0.remove(try #require($0.view.node("n4"))) }
    try cluster.settle()
    let shared = try #require(cluster.records.first?.shared)
    #expect(shared.mounts["n4"] == nil && shared.unavailable.isEmpty)
  }

  @Test func aNodeWhoseMountIsLateJoinsTheProofLaterAndKeepsItWhileTheMountIsAway() throws {
    let shared = { cluster.records.first?.shared }
    cluster.reboot(4, without: ModelShare.point)
    try cluster.up(DataFile(DataService("db", .path("/nfs/db"))))
    #expect(shared()?.mounts.keys.sorted() == ["n1", "n2", "n3"])
    cluster.reboot(4)
    try cluster.settle()
    #expect(shared()?.isUsable(on: "n4") == true)
    cluster.reboot(4, without: ModelShare.point)
    try cluster.settle()
    #expect(shared()?.mounts["n4"] == ModelShare.mount && shared()?.unavailable == ["n4"])
    cluster.reboot(4)
    try cluster.settle()
    #expect(shared()?.unavailable == [])
  }
}

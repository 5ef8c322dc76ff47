import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Protection
@testable import Stacks

/// The anonymous volumes of a disposable service hold nothing back, and end in the trash.
@Suite struct DisposableVolumeTests {
  private let cluster: DataCluster
  private let name = "shop_cache"

  init() throws {
    cluster = try DataCluster()
    // The judge's rules are those of data that must be kept.
    cluster.judge.isLenient = true
  }

  private func up(_ mounts: DataMount..., replicas: Int = 1) throws {
    var service = DataService("cache", replicas: replicas, image: "db:1")
    service.mounts = mounts
    try cluster.up(DataFile(service))
  }

  @discardableResult
  private func change(_ change: (inout ServiceSpec) -> Void = { $0.isDisposable = true }) throws -> [Finding] {
    var spec = try cluster.find(name).spec
    change(&spec)
    // The key permits the trash, and the judge checks that the data arrives there.
    if spec.isDisposable { cluster.judge.noteRenewal(of: name, isFinal: false) }
    let findings = try cluster.update(name, .with { $0.spec = spec.wire })
    try cluster.settle()
    return findings
  }

  private var caches: [ClusterVolume] { cluster.view.volumes.filter { $0.owner != nil } }

  @Test(arguments: ["reboot", "drain", "outage"])
  func aCacheIsLeftBehindInSilenceAndThenRemoved(event: String) throws {
    try up(.anonymous)
    let first = try cluster.task(of: name).id
    try change()
    #expect(try cluster.task(of: name).id == first)
    switch event {
    case "reboot": try cluster.shutDown(1)
    case "drain": try cluster.drain(1)
    default: try cluster.cutOff(1)
    }
    try cluster.settle()
    let task = try cluster.task(of: name)
    #expect(task.nodeID == "n2" && task.status.state == .running)
    #expect(task.volumeNote.isEmpty && task.dataFindings.isEmpty)
    #expect(caches.filter { $0.nodeID == "n1" }.map(\.disposal) == (event == "drain" ? [] : [.trash, .trash]))
    try cluster.reconnect(1)
    try cluster.settle()
    #expect(caches.map(\.nodeID) == ["n2", "n2"])
  }

  @Test func anUpdateKeepsTheCacheAndARebalanceDoesNot() throws {
    try cluster.cutOff(2)
    try up(replicas: 2)
    try cluster.reconnect(2)
    try change()
    let data = cluster.data(of: name)
    try cluster.restart(name)
    try cluster.settle()
    #expect(cluster.data(of: name) == data)
    #expect(try cluster.update { try Rebalancing.rebalance(now: cluster.now, in: &$0) }.count == 1)
    try cluster.settle()
    #expect(cluster.nodes(of: name).sorted() == ["n1", "n2"] && caches.count == 2)
  }

  @Test func aNamedVolumeStillHoldsTheServiceAndGetsTheDefaultStandby() throws {
    try up(.volume("data"), .anonymous)
    try change { $0.defaultStandby = StandbyPolicy() }
    #expect(cluster.view.standbyGroups.map(\.members.count) == [3])
    #expect(try change().allSatisfy { !$0.text.contains("default standby") })
    #expect(cluster.view.standbyGroups.map(\.members.count) == [1] && caches.allSatisfy { $0.standby == nil })
    try cluster.drain(1)
    #expect(cluster.nodes(of: name) == ["n1"])
  }

  @Test func aCacheNeedsNoBackupAndCannotBeGivenOne() throws {
    try up()
    let needsBackup = { ProtectionGaps.find(in: cluster.view).contains { $0.kind == "no-backup" } }
    #expect(needsBackup())
    try change()
    #expect(!needsBackup())
    let volume = try #require(caches.first).name
    let refusal = try cluster.refusal {
      _ = try cluster.update { try BackupRecords.setBackupPolicy(BackupPolicy(.copy), of: volume, in: &$0) }
    }
    #expect(refusal.contains("remove 'disposable'"))
  }

  @Test func aServiceWhoseVolumeWasGivenABackupCannotBecomeDisposable() throws {
    try up()
    let volume = try #require(caches.first).name
    try cluster.update { try BackupRecords.setBackupPolicy(BackupPolicy(.copy), of: volume, in: &$0) }
    #expect(try cluster.refusal { try change() }.contains("--backup-default"))
  }
}

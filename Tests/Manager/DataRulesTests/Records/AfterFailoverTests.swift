import ClusterModel
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerTestKit
@testable import Protection

/// The real planner and deploys, after all data of a node has failed over.
@Suite struct AfterFailoverTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  private func failOver(from: Int = 1, to: Int = 2) throws {
    let source = cluster.machine(from)
    let target = cluster.machine(to)
    let members = cluster.records.filter {
      $0.nodeID == source.id && $0.obstacleToStandby == nil && cluster.view.outermost($0) == $0
    }
    var group = cluster.view.standbyGroups["g"] ?? StandbyGroup(id: "g", primary: source.id)
    group.members = Dictionary(uniqueKeysWithValues: members.map { ($0.id, $0.dataID) })
    group.standbyNode = target.id
    try cluster.update { try $0.put(group) }
    cluster.backUp()
    try cluster.cutOff(from)
    try cluster.settle()
    source.containers = []
    let promoted = members.map {
      PromotedData(old: $0, node: target.id, dataID: (cluster.newID() as VolumeID).rawValue, isFile: false)
    }
    for data in promoted {
      target.disk.update(data.dataID) { $0 = data.copy }
      let old = data.old.hostPath ?? ModelDisk.directory(of: data.old.dataID)
      for (directory, marker) in source.disk.markers where directory.isWithin(old) {
        target.disk.make(ModelDisk.directory(of: data.dataID) + directory.dropFirst(old.count), marker: marker)
      }
    }
    let request = FailoverRequest(group: "g", epoch: group.epoch, dataTime: cluster.now)
    let operation = ClusterOperation(id: cluster.newID(), .failOver(request), subject: "data")
    group = try #require(cluster.view.standbyGroups["g"])
    group.promotion = .init(operation: operation.id)
    let change = FailoverSwitch(id: operation.id, group: group, target: target.id, promoted: promoted, now: cluster.now)
    try cluster.update { transaction in
      try transaction.put(group)
      try transaction.put(operation)
      try change.apply(in: &transaction)
      _ = try transaction.finish(operation.id, error: nil)
    }
    try cluster.settle()
  }

  @Test(arguments: [DataMount.volume("data"), .path("./data")])
  func aServiceKeepsItsFailedOverDataThroughLaterDeploysAndRollbacks(mount: DataMount) throws {
    try cluster.up(DataFile(DataService("db", mount)), from: .on(1))
    let file = DataFile(DataService("db", mount, image: "app:2"))
    try cluster.up(file, from: .on(1))
    let data = cluster.data(of: "shop_db")
    try failOver()
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
    try cluster.reconnect(1)
    let task = try cluster.task(of: "shop_db").id
    for client in [DataClient.on(1), .on(2), .laptop] { try cluster.up(file, from: client) }
    #expect(try cluster.task(of: "shop_db").id == task)
    _ = try cluster.rollBack(stack: "shop")
    try cluster.settle()
    #expect(cluster.nodes(of: "shop_db") == ["n2"] && cluster.data(of: "shop_db") == data)
  }

  @Test(arguments: [false, true]) func aNestedPathFailsOverWithItsParentPath(hasOwnRecord: Bool) throws {
    let inner = DataService("db", .path("./data/db"))
    if hasOwnRecord { try cluster.up(DataFile(inner), from: .on(1)) }
    let file = DataFile(inner, DataService("app", .path("./data")))
    try cluster.up(file, from: .on(1))
    let data = cluster.data(of: "shop_db")
    try failOver()
    let task = try cluster.task(of: "shop_app").id
    try cluster.up(file)
    #expect(try cluster.task(of: "shop_app").id == task)
    #expect(cluster.nodes(of: "shop_db") == ["n2"] && cluster.data(of: "shop_db") == data)
  }

  @Test(arguments: [DataMount.volume("data"), .path("./data")])
  func restoringAClusterBackupFromBeforeAFailoverKeepsTheServiceOnTheNewPrimary(mount: DataMount) throws {
    try cluster.up(DataFile(DataService("db", mount)), from: .on(1))
    try failOver()
    try cluster.reconnect(1)
    let starts = cluster.starts.count
    try cluster.restore()
    #expect(cluster.nodes(of: "shop_db") == ["n2"])
    #expect(!cluster.starts.dropFirst(starts).joined().contains("on n1"))
  }

  @Test func aSlotWaitsForItsAnonymousVolumeToFailOver() throws {
    try cluster.up(DataFile(DataService("db", .anonymous)))
    var volume = try #require(cluster.records.first)
    volume.standby = StandbyPolicy()
    try cluster.update { try $0.put(volume) }
    let data = cluster.data(of: "shop_db")
    try failOver()
    #expect(cluster.starts.count == 2 && cluster.data(of: "shop_db") == data)
  }

  @Test func deletingAStackKeepsTheOldDataThatFailoversLeftBehind() throws {
    try cluster.up(DataFile(DataService("db", .volume("data"))))
    for (from, to) in [(1, 2), (2, 1)] {
      try failOver(from: from, to: to)
      try cluster.reconnect(from)
    }
    #expect(cluster.nodes(of: "shop_db") == ["n1"])
    let saved = BackupCoverage(cluster.view).entries.filter { $0.exclusion == nil }
    #expect(saved.map(\.item.volume.placeText) == ["volume shop_data on node n1"])
    try cluster.down(withVolumes: true)
    #expect(cluster.records.map(\.name) == ["shop_data-superseded-1", "shop_data-superseded-2"])
  }

  @Test(arguments: [false, true]) func aFailoverAlertIsSentAtOnceAndLaterResolved(byDeletion: Bool) throws {
    var site = try AlertSite()
    try site.pass(2)
    var old = ClusterVolume(id: "old", name: "data-superseded-1")
    let at = site.cluster.now + .seconds(byDeletion ? 0 : 30 - 24 * 3600)
    old.superseded = .init(volume: "data", at: at, dataTime: Timestamp(seconds: 60))
    try site.cluster.update { try $0.put(old) }
    try site.pass(2)
    #expect(site.received.first?.condition.summary.contains("as of 1970-01-01T00:01:00Z") == true)
    old = try site.cluster.view.findVolume("old")
    if byDeletion { try site.cluster.update { try VolumeRecords.delete(old, now: at, in: &$0) } }
    try site.pass(120)
    #expect(site.messages == ["+failed-over", "-failed-over"])
  }
}

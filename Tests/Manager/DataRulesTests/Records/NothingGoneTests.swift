import ClusterModel
import Testing

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit

/// Only a command that names data deletes it, and that can be undone.
@Suite struct NothingGoneTests {
  let cluster: DataCluster

  init() throws { cluster = try DataCluster() }

  enum Deletion: CaseIterable { case delete, prune, withStack, importOver, renew }

  /// Deploys a database and deletes its data, first taking the stack down if the command needs an unused volume.
  private func perform(_ deletion: Deletion, now: Bool) throws -> (file: DataFile, data: [Marker]) {
    let file = DataFile(DataService("db", deletion == .renew ? .anonymous : .volume("data")))
    try cluster.up(file)
    let data = cluster.data(of: "shop_db")
    if [.delete, .prune].contains(deletion) { try cluster.down() }
    switch deletion {
    case .delete: try cluster.delete(volume: cluster.volume("shop_data"), now: now)
    case .prune: try cluster.prune(all: true)
    case .withStack: try cluster.delete(stack: "shop", withVolumes: true, now: now)
    case .importOver: try cluster.importVolume("shop_data", on: 1, replaces: true, now: now)
    case .renew: try cluster.renew("shop_db", now: now)
    }
    try cluster.settle()
    return (file, data)
  }

  @Test(arguments: Deletion.allCases) func deletedDataCanBeRestoredFromTheTrash(deletion: Deletion) throws {
    let (file, data) = try perform(deletion, now: false)
    #expect(cluster.trash.count == 1)
    try cluster.undelete(try #require(cluster.trash.first), replaces: true)
    try cluster.up(file)
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test(arguments: [Deletion.delete, .withStack, .importOver, .renew])
  func deletingWithTheNowFlagSkipsTheTrash(deletion: Deletion) throws {
    let marker = try #require(try perform(deletion, now: true).data.first)
    #expect(cluster.judge.place(of: marker) == nil)
  }

  @Test func deletingAStackKeepsAVolumeThatHasBecomeExternal() throws {
    try cluster.up(DataFile(DataService("db", .named("common"))))
    try cluster.up(DataFile(DataService("db", .external("common"))))
    try cluster.down(withVolumes: true)
    #expect(try cluster.volume("common").hasData)
    #expect(cluster.trash.isEmpty)
  }

  @Test func deletingAStackKeepsTheDataUploadedForARelativeBindMount() throws {
    let file = DataFile(DataService("db", .path("./data")))
    try cluster.up(file, from: .laptop)
    let data = cluster.data(of: "shop_db")
    try cluster.down(withVolumes: true)
    try cluster.up(file, from: .laptop)
    #expect(cluster.data(of: "shop_db") == data)
  }

  @Test func aPruneKeepsTheAnonymousVolumeThatAFailoverLeftBehind() throws {
    try cluster.up(DataFile(DataService("db", .anonymous, replicas: 2)))
    try cluster.cutOff(1)
    try cluster.settle()
    #expect(cluster.view.tasks.contains { $0.volumeNote.hasPrefix("started without its earlier /anonymous") })
    try cluster.reconnect(1)
    try cluster.settle()
    #expect(cluster.records.count == 3)
    #expect(try cluster.prune(all: true).isEmpty)
  }

  @Test func aPruneKeepsTheVolumesOfAServiceScaledToZero() throws {
    try cluster.up(DataFile(DataService("db", .volume("v-{{.Task.Slot}}"), replicas: 3), stack: nil))
    let data = cluster.data(of: "db")
    try cluster.scale("db", to: 0)
    try cluster.settle()
    #expect(try cluster.prune(all: true).isEmpty)
    try cluster.scale("db", to: 3)
    try cluster.settle()
    #expect(cluster.data(of: "db") == data)
  }
}

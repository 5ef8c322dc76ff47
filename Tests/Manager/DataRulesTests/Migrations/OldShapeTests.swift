import ClusterModel
import Foundation
import Orchestration
import Testing

@testable import ClusterStore
@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Migrations

/// What each migration makes of the records of an earlier release.
@Suite struct OldShapeTests {
  private func migratedStore() throws -> StoreView {
    let old = try OldStore()
    return try old.view.migrated(by: old.sealer).view
  }

  private func keys(of records: [ClusterVolume]) throws -> [[DataKey]] {
    var view = StoreView()
    try view.commit { transaction in
      try transaction.put(Cluster(id: "c"))
      try transaction.forgetMigrations()
      for record in records { try transaction.put(record) }
    }
    let migrated = try view.migrated(by: .unavailable).view
    return records.compactMap { migrated.volume($0.id)?.allKeys }
  }

  @Test func aLegacyRecordOfADirectorySharedByTwoServicesIsAssignedToTheWholeStack() throws {
    let keys = try keys(of: [
      OldStore.claim("/srv", on: "n1", stack: "shop", by: ("db", 1), ("job", 0)),
      OldStore.claim("/srv", on: "n2", stack: "shop", by: ("db", 2)),
    ])
    #expect(keys == [[.path("/srv", ofStack: "shop")], [.path("/srv", ofService: "db", slot: 2)]])
  }

  @Test func legacyDirectoryRecordsAreAssignedToEachServiceExceptAServiceListedInTwoRecords() throws {
    let keys = try keys(of: [
      OldStore.claim("/srv", on: "n1", stack: "shop", by: ("db", 0), ("web", 0)),
      OldStore.claim("/srv", on: "n2", stack: "shop", by: ("job", 0), ("web", 0)),
    ])
    #expect(keys == [[.path("/srv", ofService: "db", slot: 1)], [.path("/srv", ofService: "job", slot: 1)]])
  }

  @Test func pinsBecomeRecordsAlsoForAReplicaThatWasScaledDown() throws {
    let view = try migratedStore()
    let service = try #require(view.service(named: "one"))
    let record = { (slot: Int) in DataBindings(view).entry(of: "/srv/www", for: DataSlot(service, slot))?.record }
    #expect(service.pins.isEmpty && record(3)?.nodeID == "n3" && record(3)?.hasData == true)
    #expect(view.tasks(ofService: service.id).count == 2)
    for task in view.tasks(ofService: service.id) {
      #expect(record(task.slot)?.nodeID == task.nodeID && task.paths.map(\.volumeID) == [record(task.slot)?.id])
    }
  }

  @Test func theCopyOfARelativePathGetsThatPathWhetherOrNotItIsMounted() throws {
    let origins = try migratedStore().volumes.filter { !$0.isPath }.compactMap(\.origin)
    #expect(Set(origins) == [.init(project: "mail", path: "./files"), .init(project: "gone", path: "./logs")])
  }

  @Test func aRollbackMountsTheCurrentDirectoryOfARelativePath() throws {
    let view = try migratedStore()
    let revisions = try #require(view.service("wiki")).revisions.map(\.task)
    let templates = revisions + view.deploys(of: try view.findStack("wiki")).flatMap(\.services).map(\.task)
    #expect(templates.count >= 2 && templates.allSatisfy { $0.writtenPaths == ["/new/data"] })
    #expect(templates.allSatisfy { $0.placement.constraints == ["node.id==n2"] })
    #expect(view.volumes.allSatisfy { $0.labels[FormerPaths.label] == nil })
  }

  @Test func noPasswordOfAVolumeStaysInClear() throws {
    let old = try OldStore()
    let view = try old.view.migrated(by: old.sealer).view
    #expect(Data(try view.encodeSnapshot()).range(of: Data(OldStore.password.utf8)) == nil)
    #expect(try old.sealer.opened(view.findVolume("docs").options) == old.view.volume("docs")?.options)
    #expect(view.task("reader")?.sealedVolumes.count == 1)
  }

  @Test func aClusterThatAnEarlyReleaseRestoredAsksItsNodesAgainAndAwaitsNone() throws {
    let view = try migratedStore()
    #expect(view.cluster?.dataRecovery?.since == Timestamp(seconds: 5))
    #expect(view.awaitedNodes.isEmpty && view.unaskedNodes.count == 3)
  }

  @Test(arguments: [DataMount.path("/srv/db"), .path("./data"), .volume("data")])
  func aRestoredBackupOfAnOldReleaseIsMigrated(mount: DataMount) throws {
    let cluster = try DataCluster(isOld: true)
    try cluster.up(DataFile(DataService("db", mount)), from: .on(2))
    let starts = cluster.starts
    try cluster.finishOldData()
    cluster.backUp()
    try cluster.restore(cluster.backups[0])
    try cluster.settle()
    #expect(cluster.view.isMigrated && cluster.starts == starts)
    #expect(cluster.records.map(\.nodeID) == cluster.nodes(of: "shop_db"))
  }

  /// Strips what 0.2.0 did not store about stacks, and migrates the store.
  private func upgrade(_ fixture: inout StackFixture) throws {
    try fixture.cluster.update { transaction in
      for stack in transaction.view.stacks { try transaction.remove(stack) }
      for deploy in transaction.view.stackDeploys { try transaction.remove(deploy) }
      for var service in transaction.view.services {
        service.awaitedJobs = []
        try transaction.put(service)
      }
      try transaction.forgetMigrations()
    }
    while let migration = Migrations.next(in: fixture.view) {
      for step in migration.steps(in: fixture.view, sealer: fixture.sealer) { try fixture.cluster.update(step.apply) }
    }
  }

  @Test func aStackIsBuiltFromLabelsWithoutChangingServicesOrTasks() throws {
    var fixture = try StackFixture()
    try fixture.deploy(StackFixture.database())
    let before = fixture.view
    try upgrade(&fixture)
    #expect(fixture.view.services == before.services && fixture.view.tasks == before.tasks)
    #expect(try fixture.stack().members.count == 4)
    #expect(fixture.view.deploys(of: try fixture.stack()).map(\.isAdopted) == [true])

    try fixture.deploy(StackFixture.database(secret: "two"))
    try fixture.rollBack()
    #expect(try fixture.secret(of: "db") == "one")
  }

  @Test func aJobThatFailedUnderAnOlderWarrenStillHoldsBackTheNewVersion() throws {
    var fixture = try StackFixture()
    for (jobImage, webImage) in [("job:1", "web:1"), ("job:2-broken", "web:2")] {
      let job = StackFixture.service("job", image: jobImage) {
        $0.task.restart.condition = .none
        $0.update.failureAction = .pause
      }
      let web = StackFixture.service("web", image: webImage) {
        $0.startsAfter = ["job"]
        $0.startsAfterCompletion = ["job"]
      }
      try fixture.deploy(.init(services: [job, web]))
    }
    try upgrade(&fixture)
    try fixture.settle()
    try fixture.rollBackService("job")
    #expect(!fixture.started.contains("web:2"))
  }
}

import ClusterModel
import TestKit
import Testing

@testable import ClusterStore
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Migrations

/// The rules that every migration keeps, and the leader's loop that runs them.
@Suite(.timeLimit(.minutes(10))) struct MigrationsTests {
  private let old: OldStore

  init() throws { old = try OldStore() }

  @Test func theMigrationsAreNumberedUpToTheClustersLatest() {
    #expect(Migrations.all.map(\.number) == Array(1...Cluster.latestMigration))
  }

  @Test func theOldStoreHasWorkForEveryMigration() throws {
    var view = old.view
    for migration in Migrations.all {
      let changes = try migration.steps(in: view, sealer: old.sealer).map { try view.commit($0.apply) }
      #expect(changes.dropLast().contains(true), "\(migration.name)")
      #expect(view.cluster?.lastMigration == migration.number)
    }
    #expect(view.isMigrated && view.cluster?.featureLevel == .previous)
  }

  @Test func noMigrationStartsStopsOrChangesAContainer() throws {
    let view = try old.view.migrated(by: old.sealer).view
    #expect(view.tasks.count == old.view.tasks.count)
    for task in old.view.tasks {
      let new = try #require(view.task(task.id))
      #expect(new.spec == task.spec && new.nodeID == task.nodeID && new.desiredState == task.desiredState)
    }
    for service in old.view.services {
      var spec = service.spec
      if spec.name == "wiki_db" { spec.task.ports[0].publicNodes = ["n1", "n2", "n3"] }
      #expect(view.service(service.id)?.spec == spec && view.service(service.id)?.revision == service.revision)
    }
  }

  @Test func aLeaderThatIsKilledAfterAnyWriteLosesNothing() throws {
    let whole = try old.view.migrated(by: old.sealer)
    for limit in 1..<whole.writes {
      let resumed = try old.view.migrated(by: old.sealer, limit: limit).view.migrated(by: old.sealer)
      #expect(resumed.view.migratedObjects.symmetricDifference(whole.view.migratedObjects).isEmpty, "write \(limit)")
      #expect(resumed.writes == whole.writes - limit)
    }
  }

  /// 0.8.0 converted the same data in loops, and kept no count.
  @Test func dataThatIsPartlyOrWhollyConvertedIsNotConvertedAgain() throws {
    let whole = try old.view.migrated(by: old.sealer)
    for limit in 1...whole.writes {
      var view = try old.view.migrated(by: old.sealer, limit: limit).view
      try view.commit { try $0.forgetMigrations() }
      let again = try view.migrated(by: old.sealer)
      #expect(again.view.migratedObjects.symmetricDifference(whole.view.migratedObjects).isEmpty, "write \(limit)")
      if limit == whole.writes { #expect(again.writes == Migrations.all.count, "only the count is written") }
    }
  }

  /// The old store on a log, with a leader's context.
  private func leader() async throws -> (loops: LoopContext, log: InstantLog) {
    let store = ClusterStore(now: { .epoch })
    let log = InstantLog(store: store)
    try await store.updateBeforeMigration { transaction in
      func copy<Object: StoreObject>(_ table: StoreTable<Object>) throws {
        for var object in table {
          object.meta = Meta()
          try transaction.put(object)
        }
      }
      try copy(old.view.clusterTable)
      try copy(old.view.nodes)
      try copy(old.view.services)
      try copy(old.view.tasks)
      try copy(old.view.volumes)
      try copy(old.view.stacks)
      try copy(old.view.stackDeploys)
    }
    return (LoopContext(store: store, term: 1, logger: APIFixture.logger), log)
  }

  @Test func theLeaderRetriesAFailedWriteAndASecondRunWritesNothing() async throws {
    let (loops, log) = try await leader()
    log.failAfterNext(with: WarrenError(.resourceExhausted, "the disk is full"))
    let running = Task { [sealer = old.sealer] in await Migrations.run(in: loops, sealer: sealer) }
    defer { running.cancel() }
    try await eventually("the failure") { loops.failures.remove(.init(loop: "migrate", subject: "")) != nil }
    #expect(!loops.store.view.isMigrated)
    log.fail(with: nil)
    await running.value
    let expected = try old.view.migrated(by: old.sealer).view.migratedObjects
    #expect(loops.store.view.migratedObjects.symmetricDifference(expected).isEmpty)

    let count = log.count
    await Migrations.run(in: loops, sealer: old.sealer)
    #expect(log.count == count)
  }

  @Test func aLeaderWithoutSealingKeysLeavesCredentialsUsableAndFinishes() async throws {
    let (loops, log) = try await leader()
    await Migrations.run(in: loops, sealer: .unavailable)
    let view = loops.store.view
    #expect(view.isMigrated && log.count > 1)
    #expect(view.volume("docs")?.options == old.view.volume("docs")?.options)
    #expect(view.task("reader")?.volumes == old.view.task("reader")?.volumes)
  }

  @Test func aChangeThatIsTooLargeForTheLogDoesNotBlockTheCluster() async throws {
    let (loops, log) = try await leader()
    try await loops.store.updateBeforeMigration { transaction in
      var service = try #require(transaction.view.service(named: "shop_db"))
      service.spec.labels["notes"] = String(repeating: "x", count: 20_000)
      try transaction.put(service)
    }
    log.refuse(longerThan: 20_000)
    await Migrations.run(in: loops, sealer: old.sealer)
    let view = loops.store.view
    #expect(view.isMigrated && view.stack("blog") != nil)
    #expect(view.service(named: "shop_db")?.pins.isEmpty == false, "the pin still keeps the replica with its data")
  }
}

import ClusterModel
import Testing

@testable import ClusterStore
@testable import Dispatching
@testable import ManagerCore
@testable import ManagerTestKit

/// Sessions and writes while a cluster has older nodes, or data that is not migrated.
@Suite(.timeLimit(.minutes(10))) struct UpgradeTests {
  private static func unmigrate(_ store: ClusterStore, manager level: FeatureLevel) async throws {
    try await store.update { transaction in
      var manager = ClusterNode(id: "m2", roles: [.manager], description: NodeDescription(hostname: "m2"))
      manager.description.featureLevel = level
      try transaction.put(manager)
      var cluster = transaction.view.cluster ?? Cluster(id: "c")
      cluster.lastMigration = 0
      try transaction.put(cluster)
    }
  }

  @Test func anOutdatedWorkerIsSentItsTasksAndTheirRemoval() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      try await fixture.addTask("t1", on: "n1")
      var node = PlanFixture.node("n1")
      node.description.featureLevel = .outdated
      var assignments = try await fixture.dispatcher.openSession(node: node).makeAsyncIterator()
      #expect(try await assignments.next()?.tasks.updated.map(\.id) == ["t1"])
      try await fixture.store.update { try $0.remove(try #require($0.view.task("t1"))) }
      #expect(try await assignments.next()?.tasks.removed == ["t1"])
    }
  }

  @Test func anOutdatedWorkerIsAskedForNothingThatChangesIt() async throws {
    let workers = ConnectedWorkers()
    var messages = workers.connect("n1", session: workers.newSession(), outdatedReason: "upgrade n1")
      .makeAsyncIterator()
    let node = try #require(workers.operations(on: "n1"))
    let error = await #expect(throws: WarrenError.self) { try await node.pruneImages(only: ["web:1"]) }
    #expect(error?.message == "upgrade n1")
    let listing = Task { try await node.listImages() }
    defer { listing.cancel() }
    #expect(await messages.next()?.operation.request == .listImages(.init()))
  }

  @Test(arguments: [FeatureLevel.outdated, .current])
  func aSessionOpensBeforeTheMigrationAndItsReportsAreRetried(manager level: FeatureLevel) async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      try await fixture.addTask("t1", on: "n1")
      try await Self.unmigrate(fixture.store, manager: level)
      var worker = try await FakeWorker("n1", fixture.dispatcher)
      #expect(try await worker.next()?.tasks.updated.map(\.id) == ["t1"])
      #expect(fixture.store.view.node("n1")?.state == .ready)
      let error = await #expect(throws: WarrenError.self) { try await worker.report("t1", .running) }
      #expect(error?.code == .resourceExhausted, "the only code on which a worker keeps its session")
    }
  }

  @Test func aWriteWaitsForTheMigration() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      let store = fixture.store
      try await Self.unmigrate(store, manager: .previous)
      let watches = store.state.withLockedValue { $0.watches.count }
      let write = Task { try await store.update { $0.view.isMigrated } }
      try await fixture.settle { store.state.withLockedValue { $0.watches.count } > watches }
      try await store.updateBeforeMigration { transaction in
        var cluster = try #require(transaction.view.cluster)
        cluster.lastMigration = Cluster.latestMigration
        try transaction.put(cluster)
      }
      #expect(try await write.value)
    }
  }
}

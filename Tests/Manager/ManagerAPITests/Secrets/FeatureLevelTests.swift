import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerTestKit
@testable import Orchestration

@Suite(.timeLimit(.minutes(10))) struct FeatureLevelTests {
  @Test func aNewFeatureIsNotStoredUntilEveryManagerSupportsIt() async throws {
    try await SecretFixture.run { fixture in
      for id: NodeID in ["m2", "m3"] { try await fixture.putNode(id, .manager, level: .base) }
      try await fixture.putNode("w1", .worker, level: .base)
      let index = fixture.store.view.index
      #expect(await failure { try await fixture.create("db", "x") }?.message.contains("upgrade m2, m3, then") == true)
      // The same holds for what a leader writes by itself.
      let task = ClusterTask(
        id: "t", serviceID: "s", serviceName: "s", slot: 1, revision: 1,
        spec: SecretFixture.spec("s", secret: "db").task)
      #expect(await failure { try await fixture.store.update { try $0.put(task) } }?.code == .failedPrecondition)
      #expect(fixture.store.view.index == index)

      for id: NodeID in ["m2", "m3"] { try await fixture.putNode(id, .manager) }
      #expect(fixture.store.view.cluster?.featureLevel == .base, "a downgrade is possible until a feature is used")
      try await fixture.store.update { try $0.put(ClusterSecret(id: "s", name: "other")) }
      #expect(fixture.store.view.cluster?.featureLevel == .secrets)
      try await fixture.create("db", "x")
      #expect(fixture.store.view.cluster?.featureLevel == .verification, "a call leaves an audit record")
    }
  }

  @Test func raisingTheFeatureLevelConflictsWithAConcurrentDowngradeOfAManager() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.putNode("m2", .manager)
      var raise = StoreTransaction(base: fixture.store.view)
      try raise.put(ClusterSecret(id: "s", name: "db"))
      try await fixture.putNode("m2", .manager, level: .base)
      var view = fixture.store.view
      #expect(throws: StoreRejection.self) { try view.apply(raise.command(at: .epoch), index: view.index + 1) }
    }
  }

  @Test func aNodeBelowTheClustersFeatureLevelCannotBePromoted() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.putNode("w1", .worker, level: .base)
      try await fixture.create("db", "x")
      @Sendable func promote() async throws {
        _ = try await fixture.client.call { try await $0.changeNodeRole(.with { ($0.id, $0.role) = ("w1", .manager) }) }
      }
      #expect(await failure(promote)?.message.contains("upgrade Warren on w1") == true)
      try await fixture.putNode("w1", .worker)
      try await promote()
      #expect(fixture.store.view.node("w1")?.roles.contains(.manager) == true)
    }
  }

  @Test func aSnapshotThatRequiresANewerFeatureLevelIsRefused() async throws {
    try await SecretFixture.run { fixture in
      func snapshot() throws -> Warren_V1_StoreSnapshot {
        try .init(serializedBytes: fixture.store.view.encodeSnapshot())
      }
      #expect(try snapshot().format == 1)
      try await fixture.store.update { try $0.put(ClusterSecret(id: "s", name: "db")) }
      var newer = try snapshot()
      #expect(newer.format == 2)
      newer.cluster.featureLevel = FeatureLevel.current.rawValue + 1
      #expect(throws: WarrenError.self) { try StoreView(snapshot: newer.serializedBytes(), index: newer.index) }
    }
  }

  @Test func aTaskIsPlacedOnlyOnAWorkerThatSupportsItsFeatures() {
    var nodes = (["n1", "n2"] as [NodeID]).map { PlanFixture.node($0) }
    for index in nodes.indices { nodes[index].description.featureLevel = .base }
    let task = ClusterTask(
      id: "t", serviceID: "s", serviceName: "s", slot: 1, revision: 1, spec: SecretFixture.spec("s", secret: "db").task)
    let pending = Scheduler.schedule([task], nodes: nodes, now: .epoch)
    #expect(pending.map(\.nodeID) == [nil])
    #expect(
      pending.first?.status.message
        == "2 nodes: version too old for secrets, configs and registry logins (upgrade n1, n2)")
    nodes[1].description.featureLevel = .secrets
    #expect(Scheduler.schedule(pending, nodes: nodes, now: .epoch).map(\.nodeID) == ["n2"])
  }
}

import ClusterModel
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import ManagerTestKit

@Suite(.timeLimit(.minutes(10))) struct FeatureLevelTests {
  @Test func theLevelRisesOnlyOnceEveryManagerHasIt() async throws {
    try await SecretFixture.run { fixture in
      for id: NodeID in ["m2", "m3"] { try await fixture.putNode(id, .manager, level: .previous) }
      try await fixture.putNode("w1", .worker, level: .outdated)
      @Sendable func raise() async throws { try await fixture.store.update { try $0.raiseFeatureLevel(to: .current) } }
      #expect(await failure(raise)?.message.contains("upgrade m2, m3, then") == true)

      for id: NodeID in ["m2", "m3"] { try await fixture.putNode(id, .manager) }
      try await fixture.create("db", "x")
      #expect(fixture.store.view.cluster?.featureLevel == .previous, "a downgrade is possible until a feature is used")
      try await raise()
      #expect(fixture.store.view.cluster?.featureLevel == .current)
    }
  }

  @Test func raisingTheFeatureLevelConflictsWithAConcurrentDowngradeOfAManager() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.putNode("m2", .manager)
      var raise = StoreTransaction(base: fixture.store.view)
      try raise.raiseFeatureLevel(to: .current)
      try await fixture.putNode("m2", .manager, level: .previous)
      var view = fixture.store.view
      #expect(throws: StoreRejection.self) { try view.apply(raise.command(at: .epoch), index: view.index + 1) }
    }
  }

  @Test func aNodeBelowTheClustersFeatureLevelCannotBePromoted() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.putNode("w1", .worker, level: .outdated)
      @Sendable func promote() async throws {
        _ = try await fixture.client.call { try await $0.changeNodeRole(.with { ($0.id, $0.role) = ("w1", .manager) }) }
      }
      #expect(await failure(promote)?.message.contains("upgrade Warren on w1") == true)
      try await fixture.putNode("w1", .worker, level: .previous)
      try await promote()
      #expect(fixture.store.view.node("w1")?.roles.contains(.manager) == true)
    }
  }

  @Test func aSnapshotThatRequiresANewerFeatureLevelIsRefused() async throws {
    try await SecretFixture.run { fixture in
      var newer = try Warren_V1_StoreSnapshot(serializedBytes: fixture.store.view.encodeSnapshot())
      #expect(newer.format == 1 + FeatureLevel.previous.rawValue)
      newer.cluster.featureLevel = FeatureLevel.current.rawValue + 1
      #expect(throws: WarrenError.self) { try StoreView(snapshot: newer.serializedBytes(), index: newer.index) }
    }
  }

  @Test func anOutdatedManagerStopsAllWritesButItsRemoval() async throws {
    try await SecretFixture.run { fixture in
      try await fixture.putNode("m2", .manager, level: .outdated)
      try await fixture.putNode("w1", .worker)
      try await fixture.store.update { transaction in
        var cluster = try #require(transaction.view.cluster)
        cluster.lastMigration = 0
        try transaction.put(cluster)
      }
      @Sendable func remove(_ id: String) async throws {
        _ = try await fixture.client.call { try await $0.removeNode(.with { ($0.id, $0.force) = (id, true) }) }
      }
      let index = fixture.store.view.index
      #expect(await failure { try await fixture.create("db", "x") }?.message.contains("upgrade and start m2") == true)
      #expect(await failure { try await remove("w1") }?.reason == .managersTooOld)
      #expect(fixture.store.view.index == index)
      try await remove("m2")
      #expect(fixture.store.view.node("m2") == nil)
    }
  }
}

import ClusterModel
import GRPCCore
import NIOConcurrencyHelpers
import Orchestration
import TestKit
import Testing
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Conditions
@testable import ManagerTestKit
@testable import Protection

@Suite(.timeLimit(.minutes(10))) struct FailoverOperationTests {
  @Test(arguments: ["sync", "final sync", "promote"]) func aSwitchoverLosesNoData(newLeaderAt call: String)
    async throws
  {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      let operation = try await fixture.finish(try await fixture.startFailover(), changingLeaderAt: call)
      #expect(operation.state == .succeeded)
      #expect(try fixture.place() == "n2: newer rows" && fixture.allContents == ["newer rows"])
      #expect(fixture.group?.primary == "n2" && fixture.group?.standbyNode == "n1" && fixture.group?.epoch == 2)
    }
  }

  @Test(arguments: ["n1", "n2"] as [NodeID]) func aSwitchoverFailsIfEitherNodeGoesDown(node: NodeID) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      let id = try await fixture.startFailover()
      let operation = try await fixture.finish(id, holding: "final sync") { try await fixture.setDown(node) }
      #expect(operation.failure?.message.contains("down") == true)
      #expect(try fixture.place() == "n1: newer rows")
    }
  }

  @Test(arguments: ["revoke", "promote"]) func aFailoverKeepsTheOldData(newLeaderAt call: String) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await fixture.addUser()
      try await fixture.setDown("n1")
      #expect(try await fixture.previewFailover().age.seconds == 60)
      let operation = try await fixture.finish(try await fixture.startFailover(), changingLeaderAt: call)
      #expect(operation.failover?.dataTime == fixture.store.now() + .seconds(-60))
      #expect(try fixture.place() == "n2: rows" && fixture.place(of: "data-superseded-1") == "n1: newer rows")
      #expect(fixture.view.task("t1")?.desiredState == .shutdown)
      #expect(fixture.group?.promotion == nil && fixture.group?.epoch == 2)
    }
  }

  @Test(arguments: ["cancel", "primary returns", "standby is lost", "replica is older"])
  func anAbortedFailoverReturnsTheLeaseToThePrimary(event: String) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await fixture.setDown("n1")
      let id = try await fixture.startFailover()
      let operation = try await fixture.finish(id, holding: "revoke") {
        #expect(fixture.group?.promotion?.operation == OperationID(id))
        switch event {
        case "cancel": _ = try await fixture.client.cancelOperation(id, .defaults)
        case "primary returns": try await fixture.setUp("n1")
        case "standby is lost": try await fixture.setDown("n2")
        default: fixture.disks.change { $0.replicas["g"]?.replica.age = .seconds(600) }
        }
      }
      #expect(operation.state == (event == "cancel" ? .cancelled : .failed))
      #expect(try fixture.place() == "n1: newer rows" && fixture.allContents == ["newer rows"])
      #expect(fixture.group?.promotion == nil && fixture.group?.generation == 1)
    }
  }

  @Test(arguments: ["revoke", "replay", "promote"])
  func thePreviousReleaseReplaysItsLogBeforeThePromotion(newLeaderAt call: String) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await downgradeStandby(in: fixture)
      fixture.disks.change { $0.replicas["g"]?.replica.walAge = .seconds(60) }
      try await fixture.setDown("n1")
      let operation = try await fixture.finish(try await fixture.startFailover(), changingLeaderAt: call)
      #expect(operation.state == .succeeded)
      #expect(fixture.disks.state.withLockedValue { $0.replicas["g"]?.replica.walAge } == nil)
    }
  }

  private func downgradeStandby(in fixture: VolumeFixture) async throws {
    try await fixture.store.update {
      var node = try #require($0.view.node("n2"))
      node.description.featureLevel = .previous
      try $0.put(node)
    }
  }

  /// The primary may store "out of sync" on the standby's node until that node learns of the promotion.
  @Test(arguments: [true, false]) func aFailoverLosesNothingOnlyIfTheStandbyIsStillInSync(staysInSync: Bool)
    async throws
  {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      let state = CommitState(generation: 1, counter: 5, isInSync: true)
      try await fixture.store.update {
        var group = try #require($0.view.standbyGroups["g"])
        group.policy = StandbyPolicy()
        group.server = StandbyServer(serviceName: "db", slot: 1, spec: TaskSpec(container: .init(image: "postgres")))
        group.commits = state
        try $0.put(group)
      }
      fixture.disks.change {
        $0.replicas["g"]?.replica.isFenced = true
        $0.replicas["g"]?.replica.commits = state
      }
      try await fixture.setDown("n1")
      let operation = try await fixture.finish(try await fixture.startFailover(), holding: "revoke") {
        fixture.disks.change { $0.replicas["g"]?.replica.commits?.isInSync = staysInSync }
      }
      #expect(operation.failover?.isLossless == true && operation.state == (staysInSync ? .succeeded : .failed))
      #expect(fixture.group?.primary == (staysInSync ? "n2" : "n1") && fixture.group?.lastFailover?.dataTime == nil)
    }
  }

  @Test func aFailedReplayAsksAgainBeforeItLosesMore() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await downgradeStandby(in: fixture)
      fixture.disks.change {
        $0.replicas["g"]?.replica.walAge = .seconds(60)
        $0.replicas["g"]?.ageWithoutWAL = .seconds(600)
      }
      try await fixture.setDown("n1")
      let operation = try await fixture.finish(try await fixture.startFailover(), holding: "revoke") {}
      #expect(operation.state == .failed)
      #expect(try fixture.place() == "n1: newer rows")
      #expect(try await fixture.previewFailover().age.seconds == 600)
    }
  }

  @Test func cancellingAFailoverDuringThePromotionHasNoEffect() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await fixture.setDown("n1")
      let id = try await fixture.startFailover()
      _ = try await fixture.finish(id, holding: "promote") {
        _ = try await fixture.client.cancelOperation(id, .defaults)
      }
      #expect(try fixture.place() == "n2: rows")
    }
  }

  @Test func thePrimaryKeepsItsDataIfItReturnsAndTheStandbyGoesDownDuringPromotion() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await fixture.setDown("n1")
      let operation = try await fixture.finish(try await fixture.startFailover(), holding: "promote") {
        try await fixture.setDown("n2")
        try await fixture.setUp("n1")
      }
      #expect(operation.findings.text(.dataLeft).contains("warren volume adopt"))
      #expect(try fixture.place() == "n1: newer rows" && fixture.group?.promotion == nil)
    }
  }

  @Test func aVolumeFailsOverAfterItsPrimaryNodeWasRemoved() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await fixture.store.update { try $0.remove(try #require(fixture.view.node("n1"))) }
      _ = try await fixture.finish(try await fixture.startFailover(), holding: "revoke") {}
      #expect(try fixture.place() == "n2: rows")
    }
  }

  @Test(arguments: [true, false])
  func aFailoverThatWouldLeaveAVolumeEmptyRequiresConfirmation(isConfirmed: Bool) async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby()
      try await fixture.store.update { transaction in
        var cache = ClusterVolume(id: "c", name: "cache")
        cache.nodeID = "n1"
        cache.hasData = true
        var group = try #require(fixture.group)
        group.members[cache.id] = cache.dataID
        try transaction.put(cache)
        try transaction.put(group)
      }
      try await fixture.setDown("n1")
      var failover = try await fixture.previewFailover().failover
      #expect(failover.emptyVolumes == ["cache"])
      if !isConfirmed { failover.emptyVolumes = [] }
      let id = try await fixture.client.startFailover(
        ofVolume: "data", confirmed: failover, machineIsOff: true, .defaults
      ).operation.id
      _ = try await fixture.finish(id, holding: "revoke") {}
      #expect(try fixture.place() == (isConfirmed ? "n2: rows" : "n1: newer rows"))
    }
  }

  @Test(arguments: [true, false]) func withoutAFenceTheOperatorHasToSayThatTheMachineIsOff(isFenced: Bool) async throws
  {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby(isFenced ? .lossless : .manual)
      fixture.disks.change { $0.replicas["g"]?.replica.isFenced = isFenced }
      try await fixture.setDown("n1")
      let plan = try await fixture.previewFailover()
      #expect(plan.refusalUnlessOff.isEmpty == isFenced)
      let refusal = await fixture.refusal(of: FailoverRequest(wire: plan.failover))
      #expect(refusal.contains("--machine-is-off") != isFenced && fixture.view.operations.isEmpty != isFenced)
    }
  }

  @Test func aFailoverIsRefusedWithoutAUsableStandbyOrAMatchingConfirmation() async throws {
    try await VolumeFixture.run { fixture in
      #expect(await fixture.refusal().contains("--standby"))
      try await fixture.addStandby()
      try await fixture.setDown("n1")
      #expect(await fixture.refusal(of: FailoverRequest(group: "g", epoch: 1)).contains("went down"))
      #expect(await fixture.refusal(of: FailoverRequest(group: "g", epoch: 0)).contains("changed its node"))
      fixture.disks.change { $0.replicas["g"]?.replica.dataIDs = ["other"] }
      #expect(await fixture.refusal().contains("no full copy"))
    }
  }

  @Test func anAutomaticFailoverStartsOnceAndIsNotRetriedAfterItsCancellation() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby(.auto)
      let answer = NIOLockedValueBox<Promotion.Obstacle?>(.tooOld)
      let loop = FailoverLoop(
        context: fixture.context, leaseObstacle: { _, _ in answer.withLockedValue { $0 } },
        obstacles: NIOLockedValueBox([:]), loops: fixture.loops)
      func pass() async -> String {
        await loop.pass()
        var inputs = ConditionInputs(view: fixture.view, now: fixture.store.now())
        inputs.failoverObstacles = loop.obstacles.withLockedValue { $0 }
        return FailoverConditions.find(inputs).map(\.summary).joined()
      }
      #expect(await pass() == "")
      try await fixture.setDown("n1")
      #expect(await pass().contains("--max-loss"))
      answer.withLockedValue { $0 = nil }
      for _ in 0..<2 { #expect(await pass().contains("is failing over")) }
      let id = try #require(fixture.group?.promotion?.operation.rawValue)
      _ = try await fixture.client.cancelOperation(id, .defaults)
      try await fixture.leading { try await fixture.finished(id) }
      #expect(await pass().contains("cancelled"))
      #expect(fixture.view.operations.map(\.failover?.isAutomatic) == [true])
      try await fixture.setUp("n1")
      try await fixture.setDown("n1")
      #expect(await pass().contains("is failing over"))
    }
  }

  @Test func aCancelledFailoverStaysCancelledWhenTheDownNodesRecordChanges() async throws {
    try await VolumeFixture.run { fixture in
      try await fixture.addStandby(.auto)
      let loop = FailoverLoop(
        context: fixture.context, leaseObstacle: { _, _ in nil }, obstacles: NIOLockedValueBox([:]),
        loops: fixture.loops)
      func changePrimary(_ change: @escaping @Sendable (inout ClusterNode) -> Void) async throws {
        try await fixture.store.update { transaction in
          var node = try #require(transaction.view.node("n1"))
          change(&node)
          try transaction.put(node)
        }
      }
      try await fixture.setDown("n1")
      try await changePrimary { $0.downAt = fixture.store.now() + .seconds(-10) }
      await loop.pass()
      let id = try #require(fixture.group?.promotion?.operation.rawValue)
      _ = try await fixture.client.cancelOperation(id, .defaults)
      try await fixture.leading { try await fixture.finished(id) }
      try await changePrimary { $0.labels["rack"] = "2" }
      await loop.pass()
      #expect(fixture.view.operations.map(\.state) == [.cancelled])
    }
  }
}

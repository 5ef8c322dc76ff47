import ClusterModel
import TestKit
import Testing

@testable import Dispatching
@testable import ManagerTestKit
@testable import NodeMembership

@Suite struct OrderedRestartTests {
  /// Stores the nodes before the dispatcher starts, as a new leader finds them. n1 has been ordered to restart.
  private func withNewLeader(
    nodes: [NodeID] = ["n1"], clockAheadBy skew: Duration = .zero,
    _ body: @Sendable (LoopsFixture) async throws -> Void
  ) async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      try await fixture.store.update { transaction in
        for id in nodes {
          var node = PlanFixture.node(id)
          if id == "n1" { node.orderedRestart = OrderedRestart(.upgrade, orderedAt: fixture.clock.timestamp + skew) }
          try transaction.put(node)
        }
      }
    } _: { fixture in
      try await awaitSleep(of: OrderedRestart.limit, fixture)
      try await body(fixture)
    }
  }

  private func awaitSleep(of time: Duration, _ fixture: LoopsFixture) async throws {
    try await fixture.settle { fixture.clock.sleepers(for: time) == 1 }
  }

  private func order(_ restart: OrderedRestart?, _ fixture: LoopsFixture) async throws {
    try await fixture.store.update { transaction in
      var node = try #require(transaction.view.node("n1"))
      node.orderedRestart = restart
      try transaction.put(node)
    }
  }

  private func expectDownAfterUsualGrace(_ fixture: LoopsFixture) async throws {
    try await awaitSleep(of: .seconds(10), fixture)
    #expect(fixture.store.view.node("n1")?.state == .ready)
    fixture.clock.advance(by: .seconds(10))
    try await fixture.eventually { $0.node("n1")?.state == .down }
  }

  @Test(arguments: [Duration.zero, .seconds(3600)])
  func aRestartingNodeIsMarkedDownAfterTheTimeLimit(skew: Duration) async throws {
    try await withNewLeader(clockAheadBy: skew) { fixture in
      fixture.clock.advance(by: OrderedRestart.limit)
      try await expectDownAfterUsualGrace(fixture)
    }
  }

  @Test func requestingANodeRestartAgainDoesNotExtendTheRestartDeadline() async throws {
    try await withNewLeader { fixture in
      fixture.clock.advance(by: OrderedRestart.limit / 2)
      try await order(OrderedRestart(.upgrade, orderedAt: fixture.clock.timestamp), fixture)
      fixture.clock.advance(by: OrderedRestart.limit / 2)
      try await expectDownAfterUsualGrace(fixture)
    }
  }

  @Test func cancellingANodeRestartRequestRestoresTheUsualGracePeriod() async throws {
    try await withNewLeader { fixture in
      try await order(nil, fixture)
      try await expectDownAfterUsualGrace(fixture)
    }
  }

  @Test func aRestartingNodeStaysReadyWhenOtherSilentNodesAreMarkedDown() async throws {
    try await withNewLeader(nodes: ["n1", "n2"]) { fixture in
      try await awaitSleep(of: .seconds(10), fixture)
      fixture.clock.advance(by: .seconds(10))
      try await fixture.eventually { $0.node("n2")?.state == .down }
      #expect(fixture.store.view.node("n1")?.state == .ready)
    }
  }

  @Test func aNodeStaysReadyWhenItDisconnectsForARequestedRestart() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      let worker = try await FakeWorker("n1", fixture.dispatcher)
      try await order(OrderedRestart(.upgrade, orderedAt: fixture.clock.timestamp), fixture)
      fixture.clock.advance(by: .seconds(20))
      _ = consume worker
      try await awaitSleep(of: OrderedRestart.limit - .seconds(20), fixture)
      #expect(fixture.store.view.node("n1")?.state == .ready)
    }
  }

  @Test func aRebootingNodeIsMarkedDownAfterTheUsualGracePeriod() async throws {
    try await LoopsFixture.run(withLoops: false) { fixture in
      let worker = try await FakeWorker("n1", fixture.dispatcher)
      try await order(OrderedRestart(.reboot, orderedAt: fixture.clock.timestamp), fixture)
      _ = consume worker
      try await expectDownAfterUsualGrace(fixture)
      #expect(fixture.store.view.node("n1")?.isRebooting == true)
    }
  }

  @Test func aNodeCountsAsRebootingUntilItsRestartedDaemonRegisters() {
    var rebooting = PlanFixture.node("n1")
    rebooting.orderedRestart = OrderedRestart(.reboot, orderedAt: .epoch)
    #expect(NodeRegistration.arrived(rebooting, stored: rebooting).isRebooting)
    #expect(!NodeRegistration.arrived(PlanFixture.node("n1"), stored: rebooting).isRebooting)
  }

  @Test(arguments: [(599, 599, 600), (600, 600, nil), (9000, 60, 600), (-9000, 600, -8400)] as [(Int, Int, Int?)])
  func theLeaderWaitsTenMinutesForARebootingNode(age: Int, leading: Int, deadline: Int?) {
    let start = Timestamp(seconds: 1_000_000)
    var node = PlanFixture.node("n1")
    node.orderedRestart = OrderedRestart(.reboot, orderedAt: start)
    node = NodeRegistration.awaitingReboot(node, now: start + .seconds(age), leading: .seconds(leading))
    #expect(node.orderedRestart?.deadline == deadline.map { start + .seconds($0) })
  }

  struct Arrival: Sendable {
    var isManager: Bool
    /// The Raft member that the daemon runs; the store has member 5.
    var member: UInt64
    var hasManagerCertificate: Bool?
    var endsTheOrder: Bool
  }

  @Test(arguments: [
    Arrival(isManager: true, member: 5, hasManagerCertificate: true, endsTheOrder: true),
    Arrival(isManager: true, member: 5, hasManagerCertificate: nil, endsTheOrder: true),
    Arrival(isManager: false, member: 0, hasManagerCertificate: false, endsTheOrder: true),
    // The old daemon, with a renewed certificate.
    Arrival(isManager: true, member: 0, hasManagerCertificate: true, endsTheOrder: false),
    Arrival(isManager: false, member: 5, hasManagerCertificate: false, endsTheOrder: false),
    // The role was changed back, and the daemon has not restarted for that yet.
    Arrival(isManager: true, member: 4, hasManagerCertificate: true, endsTheOrder: false),
    Arrival(isManager: false, member: 0, hasManagerCertificate: true, endsTheOrder: false),
  ])
  func aRestartForARoleChangeEndsOnlyWhenTheNodeRegistersWithItsNewRole(_ arrival: Arrival) {
    var stored = PlanFixture.node("n1")
    stored.roles = arrival.isManager ? [.manager, .worker] : [.worker]
    stored.memberID = 5
    var announced = PlanFixture.node("n1")
    announced.memberID = arrival.member
    for reason in [OrderedRestart.Reason.roleChange, .upgrade] {
      stored.orderedRestart = OrderedRestart(reason, orderedAt: .epoch)
      let node = NodeRegistration.arrived(
        announced, stored: stored, hasManagerCertificate: arrival.hasManagerCertificate)
      #expect((node.orderedRestart == nil) == (reason == .roleChange && arrival.endsTheOrder))
    }
  }
}

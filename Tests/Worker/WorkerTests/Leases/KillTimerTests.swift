import ClusterModel
import NIOConcurrencyHelpers
import Orchestration
import TestKit
import Testing

@testable import Worker

/// The kill timers of containers that write to shared storage.
struct KillTimerTests {
  private func plan(_ failover: StandbyPolicy.Failover) -> StandbyPlan {
    var plan = LeaseFixture.plan(failover)
    plan.volumes[0].shared = SharedStorage()
    return plan
  }

  @Test func onlyTheLeasedWritersOfSharedStorageWithAutomaticFailoverNeedAKillTimer() {
    var task = ClusterTask.sample()
    task.volumes = [VolumeBinding(LeaseFixture.volume, at: "/data", pins: true)]
    func verdict(_ plan: StandbyPlan) -> LeaseTable.Verdict {
      var state = Assignment()
      state.standbys.updated = [plan]
      var table = LeaseTable(node: "n1", leased: [])
      table.take(state, now: .zero)
      return table.verdict(on: task, now: .zero)
    }
    #expect(verdict(plan(.auto)).needsKillTimer)
    #expect(!verdict(plan(.manual)).needsKillTimer)
    #expect(!verdict(LeaseFixture.plan(.auto)).needsKillTimer)
    var spread = plan(.auto)
    spread.volumes[0].shared?.spreadUsers = [task.serviceName.lowercased()]
    #expect(!verdict(spread).needsKillTimer && verdict(spread).fence == .absent && verdict(spread).reasonToWait == nil)
  }

  @Test func aContainerWaitsForItsKillTimerWhichIsRenewedWithItsLeaseAndRemovedWithAutomaticFailover() async throws {
    try await AgentFixture.with { node in
      let site = LeaseFixture(node: node)
      let timer = { site.killTimers.withLockedValue { $0["t-0"] } }
      site.refusesKillTimers.withLockedValue { $0 = true }
      await node.manager.plan([plan(.auto)])
      await node.manager.assign(site.task)
      try await site.life { _ in
        try await site.untilStatus { $0.message.hasPrefix("its kill timer cannot be set up") }
        #expect(await node.engine.running.isEmpty)
        site.refusesKillTimers.withLockedValue { $0 = false }
        try await site.untilStatus { $0.state == .running }
        let first = try #require(timer())
        #expect(first <= node.clock.now.offset + LeaseTable.killDelay)

        node.clock.advance(by: LeaseTerms.renewalInterval)
        try await eventually("the timer is renewed") { timer() ?? .zero > first + .seconds(1) }
        await node.manager.plan([plan(.manual)])
        try await eventually("the timer is gone") { timer() == nil }
        #expect(await !node.engine.running.isEmpty)
      }
    }
  }

  @Test func aKillTimerOutlivesTheDaemonAndIsNotRenewedWithoutALease() async throws {
    try await AgentFixture.with { node in
      let site = LeaseFixture(node: node)
      let timer = { site.killTimers.withLockedValue { $0["t-0"] } }
      await node.manager.plan([plan(.auto)])
      await node.manager.assign(site.task)
      try await site.life { _ in try await site.untilStatus { $0.state == .running } }
      site.answer.withLockedValue { $0 = nil }
      let deadline = try #require(timer())
      node.clock.advance(by: .seconds(5))
      try await site.life { _ in
        await node.manager.assign(node.task("other"))
        try await node.told(.running, of: "other")
      }
      #expect(timer() == deadline)
    }
  }
}

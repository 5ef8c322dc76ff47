import NIOConcurrencyHelpers
import Raft
import Testing

@testable import Consensus

@Suite struct DeferredTicksTests {
  private let timing = RaftTiming.lan

  private func deferrable(_ member: RaftMember) -> Int { member.state.withLockedValue { $0.deferrableTicks(timing) } }
  private func elapsed(_ member: RaftMember) -> Int { member.state.withLockedValue { $0.node.elapsedTicks } }
  private func wasWoken(_ member: RaftMember) -> Bool { member.tickAlarm.sleep(for: .zero) }

  private func idleCluster() async throws -> RaftTestCluster {
    let cluster = try await RaftTestCluster.withLeader()
    await cluster.run(limit: timing.electionTicks) { false }
    await cluster.settle()
    return cluster
  }

  @Test func anIdleLeaderSleepsUntilItsNextHeartbeat() async throws {
    let cluster = try await idleCluster()
    let leader = try #require(cluster.leader)
    try #require(await cluster.run { elapsed(leader) == 0 } != nil)
    let ticks = deferrable(leader)
    #expect(ticks == timing.heartbeatTicks - 1)
    for _ in 0..<ticks { leader.tick() }
    #expect(elapsed(leader) == ticks)
    leader.tick()
    #expect(elapsed(leader) == 0)
    try await cluster.close()
  }

  @Test func anIdleFollowerWakesUpWellBeforeItsElectionTimeout() async throws {
    let cluster = try await idleCluster()
    let follower = try #require(cluster.members.values.first { $0.id != cluster.leaderID })
    let ticks = deferrable(follower)
    #expect(ticks > 0)
    for _ in 0..<ticks { follower.tick() }
    #expect(deferrable(follower) == 0)
    #expect(elapsed(follower) + timing.heartbeatTicks < timing.electionTicks)
    try await cluster.close()
  }

  @Test func anIdleFollowerWakesUpImmediatelyWhenItLosesTheLeader() async throws {
    let cluster = try await idleCluster()
    let leader = try #require(cluster.leaderID)
    let follower = try #require(cluster.members.values.first { $0.id != leader })
    follower.state.withLockedValue { $0.deferredTicks = $0.deferrableTicks(timing) }
    #expect(!wasWoken(follower))
    follower.lost(leader)
    #expect(wasWoken(follower))
    #expect(follower.state.withLockedValue { $0.deferredTicks } == 0)
    try await cluster.close()
  }
}

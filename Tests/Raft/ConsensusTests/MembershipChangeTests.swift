import ClusterModel
import NIOConcurrencyHelpers
import Raft
import Testing

@testable import Consensus
@testable import ManagerTestKit

/// Adding, promoting and removing the members of a running cluster.
struct MembershipChangeTests {
  @Test func membersAreAddedPromotedAndRemoved() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    try await cluster.start([4], founders: [])
    func change(_ steps: ConfigurationChange.Step...) async throws {
      #expect(await cluster.run { cluster.leader != nil } != nil)
      let leader = try #require(cluster.leader)
      _ = try await cluster.run { try await leader.change(members: ConfigurationChange(steps)) }
    }
    let leader = try #require(cluster.leader)
    _ = try await cluster.run { try await leader.propose([1]) }
    try await change(.init(.addLearner, 4))
    #expect(await cluster.run { cluster.agree(on: 1) } != nil)
    try await change(.init(.addVoter, 4))
    // The leader removes itself, and the remaining members elect another.
    let gone = try #require(cluster.leaderID)
    try await change(.init(.remove, gone))
    #expect(await cluster.run { cluster.leaderID != nil && cluster.leaderID != gone } != nil)
    try await cluster.kill(gone)
    let next = try #require(cluster.leader)
    _ = try await cluster.run { try await next.propose([2]) }
    #expect(await cluster.run { cluster.agree(on: 2) } != nil)
    // The configuration survives a restart of all members.
    let rest = Array(cluster.members.keys)
    for id in rest { try await cluster.kill(id) }
    try await cluster.start(rest)
    #expect(await cluster.run { cluster.leader != nil } != nil)
    for member in cluster.members.values {
      #expect(await cluster.run { member.state.withLockedValue { $0.configuration.voters } == MemberSet(rest) } != nil)
    }
    try await cluster.close()
  }

  @Test func aChangeOfMembersNeedsTheLeaderAndMustLeaveAVoter() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let follower = try #require(cluster.members.values.first { !$0.leadership.isLeader })
    let refused = await #expect(throws: WarrenError.self) {
      try await cluster.run { try await follower.change(members: .init([.init(.remove, 1)])) }
    }
    #expect(refused?.code == .unavailable)
    let leader = try #require(cluster.leader)
    let impossible = ConfigurationChange([.init(.remove, 1), .init(.remove, 2), .init(.remove, 3)])
    await #expect(throws: WarrenError.self) { try await cluster.run { try await leader.change(members: impossible) } }
    #expect(leader.state.withLockedValue { $0.configuration.voters } == [1, 2, 3])
    try await cluster.close()
  }
}

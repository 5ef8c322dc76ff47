import NIOConcurrencyHelpers
import Raft
import Testing

@testable import ClusterStore
@testable import Consensus

/// After its leader's process has ended, a follower is asked for its vote before its own turn to campaign.
struct LostLeaderTests {
  /// The follower's role after its turn to campaign has passed.
  private func role(afterCandidateWith last: LogPosition) async throws -> Role {
    let cluster = RaftTestCluster()
    let (own, leader, candidate) = (MemberID(rawValue: 1), MemberID(rawValue: 2), MemberID(rawValue: 3))
    try await cluster.start([own], founders: [own, leader, candidate])
    let member = try #require(cluster.members[own])
    member.receive([Message(.vote, to: own, from: leader, term: 1)])
    member.receive([Message(.append, to: own, from: leader, term: 1, entries: [Entry(term: 1, index: 1)])])
    member.lost(leader)
    member.receive([Message(.vote, to: own, from: candidate, term: 2, logTerm: last.term, index: last.index)])
    await cluster.run(limit: RaftTiming.lan.hintJitterTicks + 1) { false }
    let role = member.state.withLockedValue { $0.node.softState.role }
    try await cluster.close()
    return role
  }

  @Test func aFollowerDoesNotCampaignAfterGrantingItsVote() async throws {
    #expect(try await role(afterCandidateWith: LogPosition(term: 1, index: 1)) == .follower)
  }

  @Test func aFollowerCampaignsAfterRefusingAStaleCandidate() async throws {
    #expect(try await role(afterCandidateWith: LogPosition(term: 0, index: 0)) == .preCandidate)
  }
}

import ClusterModel
import Logging
import Raft
import RaftStorage
import RaftTransport
import TestKit
import Testing

@testable import ClusterStore
@testable import Consensus
@testable import ManagerTestKit

/// How a cluster behaves while members are down, and when they return.
struct AbsentMemberTests {
  /// A proposal that is tied to a term fails when that term ends, while an ordinary one goes to the next leader. A
  /// frozen leader may have decided on stale facts: that a worker is down, or that a service has no tasks yet.
  @Test func aProposalRestrictedToOneTermFailsInsteadOfBeingForwardedToTheNextLeader() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (id, old) = try (#require(cluster.leaderID), #require(cluster.leader))
    let term = old.leadership.term
    _ = try await cluster.run { try await old.propose([1], in: term) }
    let others = cluster.members.keys.filter { $0 != id }
    cluster.network.partition([id], from: others)
    let proposal = Task { try await old.propose([2], in: term) }
    let callers = Task { try await old.propose([3]) }
    #expect(
      await cluster.run {
        others.contains { cluster.members[$0]?.leadership.isLeader == true } && !old.leadership.isLeader
      } != nil)
    cluster.network.heal()
    _ = try await cluster.run { try await callers.value }
    let error = await #expect(throws: WarrenError.self) { try await cluster.run { try await proposal.value } }
    #expect(error?.code == .unavailable)
    await #expect(throws: WarrenError.self) { try await cluster.run { try await old.propose([4], in: term) } }
    #expect(await cluster.run { cluster.agree(on: 2) } != nil)
    #expect(cluster.journals[id]?.commands == [[1], [3]])
    try await cluster.close()
  }

  @Test func aMemberIsMarkedInactiveAsSoonAsItsProcessExits() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let leader = try #require(cluster.leader)
    let other = try #require(cluster.members.keys.first { $0 != leader.id })
    #expect(await cluster.run { leader.overview.isActive(other) } != nil)
    try await cluster.kill(other)
    await cluster.settle()
    #expect(!leader.overview.isActive(other))
    try await cluster.start([other])
    #expect(await cluster.run { leader.overview.isActive(other) } != nil)
    try await cluster.close()
  }

  /// No term begins without a majority, so a caller that waits for the leader cannot rely on a change of term.
  @Test func anIsolatedMemberReportsTheLossOfQuorumEvenThoughItsTermStaysTheSame() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let leader = try #require(cluster.leader)
    let others = cluster.members.keys.filter { $0 != leader.id }
    let member = try #require(cluster.members[others[0]])
    #expect(await cluster.run { member.raftLeader == leader.id } != nil)
    member.setNames([leader.id: "the leader", others[1]: "the third"])
    cluster.network.partition([member.id], from: [leader.id, others[1]])
    let term = member.overview.term
    let error = await #expect(throws: WarrenError.self) {
      try await cluster.run { _ = try await member.leaderless(lookingEach: .milliseconds(1)) }
    }
    #expect(
      error?.message.contains("the leader") == true && error?.message.contains("the third") == true,
      "\(String(describing: error))")
    #expect(member.overview.term == term)
    try await cluster.close()
  }

  /// A member that has just lost power still looks active, which would make it seem safe to take another one down.
  @Test func pollingTheMembersDetectsAnUnreachableMemberThatIsStillMarkedActive() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let leader = try #require(cluster.leader)
    let others = cluster.members.keys.filter { $0 != leader.id }
    #expect(await cluster.run { others.allSatisfy { leader.overview.isActive($0) } } != nil)
    #expect(try await cluster.run { await leader.rollCall().lost } == [])
    cluster.network.partition([others[0]], from: [leader.id, others[1]])
    #expect(leader.overview.isActive(others[0]))
    #expect(try await cluster.run { await leader.rollCall().lost } == [others[0]])
    cluster.network.heal()
    #expect(try await cluster.run { await leader.rollCall().lost } == [])
    let follower = try #require(cluster.members[others[1]])
    #expect(try await cluster.run { await follower.rollCall().lost } == [], "only the leader hears of all")
    try await cluster.close()
  }

  @Test func theLastRemainingVoterBecomesLeader() async throws {
    let cluster = RaftTestCluster()
    try await cluster.start([1, 2], founders: [1, 2])
    try #require(await cluster.run { cluster.leader != nil } != nil)
    let (gone, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    _ = try await cluster.run { try await leader.change(members: ConfigurationChange([.init(.remove, gone)])) }
    #expect(await cluster.run { cluster.leaderID.map { $0 != gone } ?? false } != nil)
    let last = try #require(cluster.leader)
    #expect(try await cluster.run { try await last.propose([1]) } > 0)
    try await cluster.close()
  }

  /// The member stored the committed removal of the other voter, and stopped before a snapshot recorded it.
  @Test func aMemberBecomesLeaderAtStartupIfItsLogShowsThatTheOnlyOtherVoterWasRemoved() async throws {
    let cluster = RaftTestCluster()
    let log = try LogDatabase.create(
      dataDirectory: cluster.directory(of: 1), identity: LogIdentity(clusterID: "c", nodeID: "n1", memberID: 1),
      founders: [1, 2],
      logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    let removal = Entry(
      term: 1, index: 1, kind: .configurationChange, data: ConfigurationChange([.init(.remove, 2)]).encoded)
    try log.write([LogWrite(hardState: HardState(term: 1, vote: 2, commit: 1), entries: [removal])])
    try log.close()
    try await cluster.start([1])
    #expect(await cluster.run { cluster.leaderID == 1 } != nil)
    try await cluster.close()
  }

  /// A removed member may still send messages, and with a later term.
  @Test func theOnlyVoterRegainsLeadershipAfterReceivingAMessageWithAHigherTerm() async throws {
    let cluster = RaftTestCluster()
    try await cluster.start([1])
    let member = try #require(cluster.leader)
    member.receive([Message(.heartbeat, to: 1, from: 2, term: 9)])
    #expect(member.raftLeader == 2)
    #expect(await cluster.run { member.leadership.isLeader } != nil)
    #expect(try await member.propose([1]) > 0)
    try await cluster.close()
  }

  /// When the daemon stops on an error, several of its parts call `leave` at the same time.
  @Test func concurrentCallsOfLeaveAllReturn() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let leader = try #require(cluster.leader)
    let waiting = (0..<2).map { _ in Task { await leader.leave() } }
    while leader.state.withLockedValue({ $0.leavers.count }) < 2 { await Task.yield() }
    for task in waiting { try await cluster.run { await task.value } }
    try await cluster.close()
  }

  /// The member may have no disk space. Without a backoff, the leader would fill the network with the first chunks of a
  /// large snapshot, over and over.
  @Test func theLeaderBacksOffFromAMemberThatRefusesSnapshots() async throws {
    var limits = RaftMember.Limits()
    limits.entriesPerSnapshot = 5
    (limits.trailingBytes, limits.trailingBytesWhileSending) = (0...0, 0)
    let cluster = try await RaftTestCluster.withLeader(limits: limits)
    let leader = try #require(cluster.leader)
    let away = try #require(cluster.members.keys.first { $0 != leader.id })
    try await cluster.kill(away)
    for number in 0..<12 as Range<UInt8> { _ = try await cluster.run { try await leader.propose([number]) } }
    #expect(await cluster.run { leader.storage.snapshot.index > 5 } != nil)
    try await cluster.start([away])
    let member = try #require(cluster.members[away])
    let other = SnapshotOffer(
      metadata: SnapshotMetadata(index: 100, term: 1, configuration: ConfigurationState()), size: 1, chunkSize: 1)
    member.state.withLockedValue { $0.incoming = RaftMember.IncomingSnapshot(offer: other, isTaken: true) }
    await cluster.run(limit: 400) { false }
    let pause = leader.state.withLockedValue { $0.refusals[away]?.pause ?? 0 }
    #expect((80...640).contains(pause), "five to eight attempts in 80 heartbeats")
    member.state.withLockedValue { $0.incoming = nil }
    #expect(await cluster.run { cluster.agree(on: 12) } != nil)
    try await cluster.close()
  }
}

import ClusterModel
import Raft
import RaftStorage
import RaftTransport
import Testing

@testable import Consensus
@testable import ManagerTestKit

/// Snapshots that a leader sends to members that its log no longer reaches.
struct SnapshotTransferTests {
  @Test func aMemberThatIsFarBehindGetsASnapshot() async throws {
    var limits = RaftMember.Limits()
    limits.entriesPerSnapshot = 50
    (limits.trailingBytes, limits.trailingBytesWhileSending) = (0...0, 0)
    let cluster = try await RaftTestCluster.withLeader(limits: limits)
    let away = try #require(cluster.members.keys.first { $0 != cluster.leaderID })
    try await cluster.kill(away)
    let leader = try #require(cluster.leader)
    for number in 0..<120 as Range<UInt8> {
      _ = try await cluster.run { try await leader.propose([number] + [UInt8](repeating: number, count: 10_000)) }
    }
    #expect(await cluster.run { leader.storage.snapshot.index > 50 } != nil)
    try await cluster.start([away])
    #expect(await cluster.run { cluster.agree(on: 120) } != nil)
    #expect(try #require(cluster.members[away]).storage.snapshot.index > 50)
    // The member continues from the snapshot, also after a restart from its own disk.
    _ = try await cluster.run { try await leader.propose([200]) }
    try await cluster.kill(away)
    try await cluster.start([away])
    #expect(await cluster.run { cluster.agree(on: 121) } != nil)
    try await cluster.close()
  }

  /// A leader that has compacted its log and does not know the member's position would otherwise offer a snapshot for
  /// ever.
  @Test func anUpToDateMemberAcknowledgesASnapshotWithoutDownloadingIt() async throws {
    var limits = RaftMember.Limits()
    limits.entriesPerSnapshot = 5
    let cluster = try await RaftTestCluster.withLeader(limits: limits)
    let leader = try #require(cluster.leader)
    for number in 0..<12 as Range<UInt8> { _ = try await cluster.run { try await leader.propose([number]) } }
    #expect(await cluster.run { cluster.agree(on: 12) } != nil)
    let offer = try await leader.snapshotToSend(to: 9)
    leader.snapshotSent(to: 9, succeeded: true)
    let follower = try #require(cluster.members.values.first { $0.id != leader.id })
    #expect(try await follower.acceptSnapshot(offer) == offer.chunks)
    try await follower.receiveSnapshot(
      Message(.snapshot, to: follower.id, from: leader.id, term: leader.leadership.term), offer)
    try await cluster.close()
  }

  @Test func anAbandonedTransferDoesNotBlockCompaction() async throws {
    var limits = RaftMember.Limits()
    limits.entriesPerSnapshot = 5
    let cluster = try await RaftTestCluster.withLeader(limits: limits)
    let leader = try #require(cluster.leader)
    let follower = try #require(cluster.members.values.first { $0.id != leader.id })
    let metadata = SnapshotMetadata(
      index: 20, term: leader.leadership.term, configuration: ConfigurationState(voters: [1, 2, 3]))
    _ = try await follower.acceptSnapshot(
      SnapshotOffer(metadata: metadata, size: 1, chunkSize: LogSnapshotInfo.chunkSize))
    for number in 0..<40 as Range<UInt8> { _ = try await cluster.run { try await leader.propose([number]) } }
    #expect(await cluster.run { cluster.agree(on: 40) && follower.storage.snapshot.index > 20 } != nil)
    try await cluster.close()
  }

  @Test func aSnapshotTransferResumesAfterARestart() async throws {
    let cluster = RaftTestCluster()
    try await cluster.start([4])
    let metadata = SnapshotMetadata(
      index: 100, term: 3, configuration: ConfigurationState(voters: [1, 2, 3], learners: [4]))
    let commands = (0..<3).map { [UInt8](repeating: $0, count: LogSnapshotInfo.chunkSize) }
    let data = Journal.bytes(commands)
    let chunks = stride(from: 0, to: data.count, by: LogSnapshotInfo.chunkSize).map {
      Array(data[$0...].prefix(LogSnapshotInfo.chunkSize))
    }
    let offer = SnapshotOffer(metadata: metadata, size: data.count, chunkSize: LogSnapshotInfo.chunkSize)
    let before = try #require(cluster.members[4])
    #expect(try await before.acceptSnapshot(offer) == 0)
    for number in 0..<2 { try await before.storeSnapshotChunk(number, chunks[number], of: offer) }
    try await cluster.kill(4)

    try await cluster.start([4])
    let member = try #require(cluster.members[4])
    #expect(try await member.acceptSnapshot(offer) == 2)
    #expect(try await member.acceptSnapshot(offer) == 2)
    for number in 2..<offer.chunks { try await member.storeSnapshotChunk(number, chunks[number], of: offer) }
    try await member.receiveSnapshot(Message(.snapshot, to: 4, from: 1, term: 3), offer)
    #expect(await cluster.run { cluster.journals[4]?.commands == commands } != nil)
    try await cluster.close()
  }
}

import ClusterModel
import Dispatch
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import RaftTransport
import Testing

@testable import ClusterStore
@testable import Consensus
@testable import ManagerTestKit

/// Members whose disks fail.
struct DiskFaultTests {
  /// - Parameter founders: the initial voters, if they differ from `ids`. No leader is awaited then.
  private func cluster(
    of ids: [MemberID] = [1, 2, 3], founders: MemberSet? = nil
  ) async throws -> (RaftTestCluster, NIOLockedValueBox<[MemberID: FailingStorage]>) {
    let cluster = RaftTestCluster()
    // Virtual time keeps advancing while a busy machine does the real work, so requests need a long timeout.
    cluster.requestTime = .seconds(60)
    let disks = NIOLockedValueBox<[MemberID: FailingStorage]>([:])
    cluster.disk = { id, log in
      let disk = FailingStorage(log)
      disks.withLockedValue { $0[id] = disk }
      return disk
    }
    try await cluster.start(ids, founders: founders ?? MemberSet(ids))
    if founders == nil { try #require(await cluster.run { cluster.leader != nil } != nil) }
    return (cluster, disks)
  }

  /// The sync fails on the leader or a follower, before or after the data reaches the disk. The member stops, the
  /// others continue, and it catches up after a restart.
  @Test(arguments: [true, false], [true, false])
  func aFailedDiskSyncStopsTheMember(leads: Bool, isWritten: Bool) async throws {
    let (cluster, disks) = try await cluster()
    let (id, member) = try #require(cluster.members.first { $0.value.leadership.isLeader == leads })
    let other = try #require(cluster.members.first { $0.key != id }?.value)
    _ = try await cluster.run { try await other.propose([1]) }
    let running = Task { try await member.run() }
    disks.withLockedValue { $0[id] }?.fail(.sync(isWritten: isWritten))
    let proposal = Task { try await other.propose([2]) }
    let error = await #expect(throws: WarrenError.self) { try await cluster.run { try await running.value } }
    #expect(error?.message == "syncing failed")
    // The member refuses proposals and reads from now on.
    await #expect(throws: WarrenError.self) { try await member.propose([9]) }
    await #expect(throws: WarrenError.self) { try await member.readBarrier() }
    try await cluster.kill(id)
    _ = try await cluster.run { try await proposal.value }
    _ = try await cluster.run { try await other.propose([3]) }
    try await cluster.start([id])
    #expect(await cluster.run { cluster.agree(on: 3) } != nil)
    #expect(cluster.journals[id]?.commands == [[1], [2], [3]])
    try await cluster.close()
  }

  /// A leader with a full disk transfers leadership, and catches up by itself when there is space again.
  @Test func aLeaderWithAFullDiskTransfersLeadership() async throws {
    let (cluster, disks) = try await cluster()
    let (id, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    disks.withLockedValue { $0[id] }?.fail(.noRoom)
    // A proposal made at this member is stored too, by the next leader.
    let proposal = Task { try await leader.propose([1]) }
    #expect(await cluster.run { cluster.leaderID.map { $0 != id } ?? false } != nil)
    let other = try #require(cluster.leader)
    _ = try await cluster.run { try await other.propose([2]) }
    #expect(cluster.journals[id]?.commands == [])
    disks.withLockedValue { $0[id] }?.fail(nil)
    _ = try await cluster.run { try await proposal.value }
    #expect(await cluster.run { cluster.agree(on: 2) } != nil)
    try await cluster.close()
  }

  /// A member with a full disk hears from no leader, but the proposals that it forwards still succeed.
  @Test func aFullDiskIsNotReportedAsALostQuorum() async throws {
    let (cluster, disks) = try await cluster()
    let leader = try #require(cluster.leader)
    let (id, member) = try #require(cluster.members.first { $0.key != leader.id })
    disks.withLockedValue { $0[id] }?.fail(.noRoom)
    _ = try await cluster.run { try await leader.propose([1]) }
    while member.state.withLockedValue({ !$0.isDiskFull || $0.isWriting }) { await Task.yield() }
    let hasEnded = NIOLockedValueBox(false)
    let watching = Task {
      defer { hasEnded.withLockedValue { $0 = true } }
      _ = try await member.leaderless(lookingEach: .milliseconds(1))
    }
    // The ticks below add up to more than a read's timeout.
    cluster.tickTime = .milliseconds(100)
    #expect(await cluster.run(limit: 2000) { hasEnded.withLockedValue { $0 } } == nil)
    watching.cancel()
    _ = await watching.result
    try await cluster.close()
  }

  /// The founding voters are in no log entry. If the recovered member sent only the entries that it has in memory, a
  /// new member would never learn of them.
  @Test func aLeaderWhoseDiskWasOnceFullStillSendsANewMemberTheCompleteMembership() async throws {
    let (cluster, disks) = try await cluster()
    let leader = try #require(cluster.leader)
    let (id, member) = try #require(cluster.members.first { $0.key != leader.id })
    // Each change of members is followed by a snapshot.
    _ = try await cluster.run { try await leader.change(members: ConfigurationChange([.init(.update, 1)])) }
    try #require(await cluster.run { member.storage.snapshot.index > 0 } != nil)
    disks.withLockedValue { $0[id] }?.fail(.noRoom)
    _ = try await cluster.run { try await leader.propose([1]) }
    while member.state.withLockedValue({ !$0.isDiskFull || $0.isWriting }) { await Task.yield() }
    disks.withLockedValue { $0[id] }?.fail(nil)
    while member.state.withLockedValue({ $0.isDiskFull }) { await Task.yield() }
    try #require(await cluster.run { cluster.agree(on: 1) } != nil)
    leader.handLeadershipOver(to: id)
    try #require(await cluster.run { cluster.leaderID == id } != nil)
    try await cluster.start([4], founders: [])
    let joined = try #require(cluster.members[4])
    _ = try await cluster.run { try await member.change(members: ConfigurationChange([.init(.addLearner, 4)])) }
    let wanted = ConfigurationState(voters: [1, 2, 3], learners: [4])
    #expect(await cluster.run { joined.state.withLockedValue { $0.configuration } == wanted } != nil)
    try await cluster.close()
  }

  /// With its old configuration, a former single voter would elect itself.
  @Test func aMemberKeepsTheMembershipFromAReceivedSnapshotWhenItsDiskFillsUp() async throws {
    let (cluster, disks) = try await cluster(of: [4])
    let member = try #require(cluster.members[4])
    let gate = DispatchSemaphore(value: 0)
    member.applyThread.async { gate.wait() }
    let metadata = SnapshotMetadata(
      index: 100, term: 3, configuration: ConfigurationState(voters: [1, 2, 3], learners: [4]))
    let data = Journal.bytes([[7]])
    let offer = SnapshotOffer(metadata: metadata, size: data.count, chunkSize: LogSnapshotInfo.chunkSize)
    #expect(try await member.acceptSnapshot(offer) == 0)
    try await member.storeSnapshotChunk(0, data, of: offer)
    try await member.receiveSnapshot(Message(.snapshot, to: 4, from: 1, term: 3), offer)
    while member.state.withLockedValue({ $0.applies.isEmpty }) { await Task.yield() }
    disks.withLockedValue { $0[4] }?.fail(.noRoom)
    member.receive([
      Message(.append, to: 4, from: 1, term: 3, logTerm: 3, index: 100, entries: [Entry(term: 3, index: 101)])
    ])
    while member.state.withLockedValue({ !$0.isDiskFull || $0.isWriting }) { await Task.yield() }
    #expect(member.state.withLockedValue { $0.node.configuration.state } == metadata.configuration)
    gate.signal()
    try await cluster.close()
  }

  /// An idle cluster has no further write that would make the leader retry the snapshot.
  @Test func aLeaderWhoseDiskWasFullRetriesTheSnapshotForANewMemberEvenIfTheClusterIsIdle() async throws {
    let (cluster, disks) = try await cluster()
    let (id, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    let (disk, journal) = try (#require(disks.withLockedValue { $0[id] }), #require(cluster.journals[id]))
    _ = try await cluster.run { try await leader.propose([1]) }
    try await cluster.start([4], founders: [])
    journal.beforePicture.withLockedValue { $0 = { disk.fail(.noRoom) } }
    _ = try await cluster.run { try await leader.change(members: ConfigurationChange([.init(.addLearner, 4)])) }
    while !leader.state.withLockedValue({ $0.snapshots.isPostponed }) { await Task.yield() }
    journal.beforePicture.withLockedValue { $0 = nil }
    disk.fail(nil)
    #expect(await cluster.run(limit: 4000) { cluster.agree(on: 1) } != nil)
    try await cluster.close()
  }

  /// The member skips pending entries because a snapshot covers them, and then cannot store that snapshot.
  @Test func entriesAreStillAppliedIfASnapshotCannotBeStored() async throws {
    let (cluster, disks) = try await cluster()
    let leader = try #require(cluster.leader)
    let (id, member) = try #require(cluster.members.first { $0.key != leader.id })
    let (applying, writing) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
    cluster.stalled = [id]
    member.applyThread.async { applying.wait() }
    // The command is too large to be applied inline by the write thread.
    let index = try await cluster.run { try await leader.propose([UInt8](repeating: 1, count: 20_000)) }
    try #require(await cluster.run { member.state.withLockedValue { $0.node.log.applying >= index } } != nil)

    let metadata = SnapshotMetadata(
      index: 100, term: leader.leadership.term, configuration: ConfigurationState(voters: [1, 2, 3]))
    let offer = SnapshotOffer(metadata: metadata, size: 1, chunkSize: LogSnapshotInfo.chunkSize)
    #expect(try await member.acceptSnapshot(offer) == 0)
    try await member.storeSnapshotChunk(0, [1], of: offer)
    member.writeThread.async { writing.wait() }
    disks.withLockedValue { $0[id] }?.fail(.noRoom)
    try await member.receiveSnapshot(Message(.snapshot, to: id, from: leader.id, term: leader.leadership.term), offer)
    applying.signal()
    while member.state.withLockedValue({ $0.isApplying }) { await Task.yield() }
    writing.signal()
    while member.state.withLockedValue({ !$0.isDiskFull || $0.isWriting }) { await Task.yield() }
    disks.withLockedValue { $0[id] }?.fail(nil)
    while member.state.withLockedValue({ $0.isDiskFull }) { await Task.yield() }
    cluster.stalled = []
    #expect(await cluster.run { cluster.agree(on: 1) } != nil)
    try await cluster.close()
  }

  /// The change is already queued for applying when the snapshot arrives, which is then stored or finds no space.
  @Test(arguments: [true, false])
  func aMembershipChangeFromBeforeASnapshotDoesNotOverrideTheSnapshotsMembership(hasRoom: Bool) async throws {
    let (cluster, disks) = try await cluster(of: [1], founders: [1, 2, 3])
    let (member, journal) = try (#require(cluster.members[1]), #require(cluster.journals[1]))
    let disk = disks.withLockedValue { $0[1] }
    let metadata = SnapshotMetadata(index: 100, term: 1, configuration: ConfigurationState(voters: [1, 2, 3]))
    let data = Journal.bytes([[7]])
    let offer = SnapshotOffer(metadata: metadata, size: data.count, chunkSize: LogSnapshotInfo.chunkSize)
    #expect(try await member.acceptSnapshot(offer) == 0)
    try await member.storeSnapshotChunk(0, data, of: offer)
    journal.beforeApplying.withLockedValue {
      $0 = {
        if !hasRoom { disk?.fail(.noRoom) }
        member.change { state in
          try? state.node.step(Message(.snapshot, to: 1, from: 2, term: 1, snapshot: Snapshot(metadata: metadata)))
          return
        }
      }
    }
    let change = ConfigurationChange([.init(.addLearner, 4)])
    let entries = [
      Entry(term: 1, index: 1, data: [1]), Entry(term: 1, index: 2, kind: .configurationChange, data: change.encoded),
    ]
    member.receive([Message(.append, to: 1, from: 2, term: 1, entries: entries, commit: 2)])
    while member.state.withLockedValue({ hasRoom ? $0.applied < 100 : !$0.isDiskFull || $0.isWriting || $0.isApplying })
    { await Task.yield() }
    let learners: MemberSet = hasRoom ? [] : [4]
    #expect(member.state.withLockedValue { $0.node.configuration.learners } == learners)
    try await cluster.close()
  }

  /// The last entries are on the disk, but the stored commit index does not cover them.
  @Test func aSingleVoterAppliesAllAcknowledgedEntriesWhenStartedOnAFullDisk() async throws {
    let (cluster, _) = try await cluster(of: [1])
    let member = try #require(cluster.members[1])
    let commands = (0..<5 as Range<UInt8>).map { [$0] }
    for command in commands { _ = try await member.propose(command) }
    try await cluster.kill(1)
    // Applying the entries takes several batches.
    cluster.limits.applyBytes = 1
    cluster.disk = { _, log in
      let disk = FailingStorage(log)
      disk.fail(.noRoom)
      return disk
    }
    try await cluster.start([1])
    #expect(cluster.journals[1]?.commands == commands)
    try await cluster.close()
  }

  /// A change of leadership would end the workers' sessions, and with them `logs` and `exec`.
  @Test(arguments: [false, true])
  func aSingleMemberKeepsItsLeadershipAndTermWhileItsDiskIsFull(startsOnFullDisk: Bool) async throws {
    let (cluster, disks) = try await cluster(of: [1])
    _ = try await #require(cluster.members[1]).propose([1])
    if startsOnFullDisk {
      try await cluster.kill(1)
      cluster.disk = { id, log in
        let disk = FailingStorage(log)
        disk.fail(.noRoom)
        disks.withLockedValue { $0[id] = disk }
        return disk
      }
      try await cluster.start([1])
    }
    let member = try #require(cluster.members[1])
    let leadership = member.leadership
    #expect(leadership.isLeader)
    disks.withLockedValue { $0[1] }?.fail(.noRoom)
    let error = await #expect(throws: WarrenError.self) { try await member.propose([2], in: leadership.term) }
    #expect(error?.code == .resourceExhausted)
    #expect(try await member.readBarrier() > 0)
    #expect(member.leadership == leadership && member.overview.leader == 1 && member.overview.isDiskFull)

    disks.withLockedValue { $0[1] }?.fail(nil)
    while member.overview.isDiskFull { await Task.yield() }
    _ = try await member.propose([3], in: leadership.term)
    #expect(member.leadership == leadership)
    #expect(cluster.journals[1]?.commands == [[1], [3]])
    try await cluster.close()
  }

  /// A proposal that was written before the disk filled up succeeds, even if it is applied afterwards.
  @Test func aProposalWrittenBeforeTheDiskFillsUpSucceedsAndALaterProposalFails() async throws {
    let (cluster, disks) = try await cluster(of: [1])
    let member = try #require(cluster.members[1])
    let gate = DispatchSemaphore(value: 0)
    member.applyThread.async { gate.wait() }
    // The command is too large to be applied inline by the write thread.
    let stored = Task { try await member.propose([UInt8](repeating: 1, count: 20_000)) }
    while member.state.withLockedValue({ $0.applies.isEmpty }) { await Task.yield() }
    disks.withLockedValue { $0[1] }?.fail(.noRoom)
    let error = await #expect(throws: WarrenError.self) { try await member.propose([2]) }
    #expect(error?.code == .resourceExhausted)
    gate.signal()
    #expect(try await stored.value > 0)
    #expect(cluster.journals[1]?.commands.count == 1)
    try await cluster.close()
  }
}

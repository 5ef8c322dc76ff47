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
  /// - Parameter founders: when they are not those that are started; there is no leader then.
  private func cluster(
    of ids: [MemberID] = [1, 2, 3], founders: MemberSet? = nil
  ) async throws -> (RaftTestCluster, NIOLockedValueBox<[MemberID: FailingStorage]>) {
    let cluster = RaftTestCluster()
    // The clock goes on while a busy machine does its part.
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

  /// The leader's or a follower's, with what was being written on the disk or not: it ends, the others go on, and it
  /// comes back.
  @Test(arguments: [true, false], [true, false]) func aFailedSyncEndsTheMember(leads: Bool, isWritten: Bool)
    async throws
  {
    let (cluster, disks) = try await cluster()
    let (id, member) = try #require(cluster.members.first { $0.value.leadership.isLeader == leads })
    let other = try #require(cluster.members.first { $0.key != id }?.value)
    _ = try await cluster.run { try await other.propose([1]) }
    let running = Task { try await member.run() }
    disks.withLockedValue { $0[id] }?.fail(.sync(isWritten: isWritten))
    let proposal = Task { try await other.propose([2]) }
    let error = await #expect(throws: WarrenError.self) { try await cluster.run { try await running.value } }
    #expect(error?.message == "syncing failed")
    // Nothing is taken, said or read any more.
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

  /// A leader without room hands over; it follows again, by itself, when there is room.
  @Test func aLeaderWithoutRoomStepsAside() async throws {
    let (cluster, disks) = try await cluster()
    let (id, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    disks.withLockedValue { $0[id] }?.fail(.noRoom)
    // Also what is proposed at it is stored, by the next one.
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

  /// What it passes on to the leader goes on: only itself hears of none.
  @Test func aFullDiskIsNotTakenForALostQuorum() async throws {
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
    // Longer than a read may take.
    cluster.tickTime = .milliseconds(100)
    #expect(await cluster.run(limit: 2000) { hasEnded.withLockedValue { $0 } } == nil)
    watching.cancel()
    _ = await watching.result
    try await cluster.close()
  }

  /// What it has in memory still begins with members that are not in the log: by that alone, a new one would not hear
  /// of them.
  @Test func whoJoinsAfterAFullDiskHearsOfAllMembers() async throws {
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

  /// Else a member that was alone before would lead by its own vote.
  @Test func aFullDiskJustAfterASnapshotLeavesItsMembers() async throws {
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

  /// Nothing is written there after which the leader would try again.
  @Test func whoJoinsAQuietClusterGetsItsSnapshotOnceThereIsRoom() async throws {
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

  /// What was still to be applied was left to the snapshot.
  @Test func aSnapshotWithoutRoomLeavesNoGap() async throws {
    let (cluster, disks) = try await cluster()
    let leader = try #require(cluster.leader)
    let (id, member) = try #require(cluster.members.first { $0.key != leader.id })
    let (applying, writing) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
    cluster.stalled = [id]
    member.applyThread.async { applying.wait() }
    // So large that it is not applied by the thread that writes.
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

  /// That the change is to be applied was found before the snapshot came, which then gets on the disk or does not.
  @Test(arguments: [true, false]) func aChangeOfMembersIsNotMadeToThoseOfALaterSnapshot(hasRoom: Bool) async throws {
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

  /// The last of it is on the disk, but not that it is committed.
  @Test func whoStartsAloneOnAFullDiskHasAllThatItAcknowledged() async throws {
    let (cluster, _) = try await cluster(of: [1])
    let member = try #require(cluster.members[1])
    let commands = (0..<5 as Range<UInt8>).map { [$0] }
    for command in commands { _ = try await member.propose(command) }
    try await cluster.kill(1)
    // It takes several turns to apply them.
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

  /// What was written before is stored, also when it is applied only afterwards.
  @Test func aFullDiskRefusesOnlyWhatIsNotOnIt() async throws {
    let (cluster, disks) = try await cluster(of: [1])
    let member = try #require(cluster.members[1])
    let gate = DispatchSemaphore(value: 0)
    member.applyThread.async { gate.wait() }
    // So large that it is not applied by the thread that writes.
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

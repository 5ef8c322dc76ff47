import ClusterModel
import Foundation
import Glibc
import Logging
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import Testing

@testable import ClusterStore
@testable import Consensus
@testable import ManagerTestKit

struct RaftMemberTests {
  @Test func proposalsThatQueueBehindABusyDiskAreAllStored() async throws {
    let scratch = ScratchStore()
    let (store, log) = try await scratch.open()
    // Holds the write thread until all proposals are queued.
    let gate = DispatchSemaphore(value: 0)
    log.writeThread.async { gate.wait() }
    try await withThrowingTaskGroup { group in
      for number in 0..<20 { group.addTask { try await store.update { try $0.put(makeService("s\(number)")) } } }
      while log.state.withLockedValue({ $0.proposals.count }) < 20 { await Task.yield() }
      gate.signal()
      try await group.waitForAll()
    }
    #expect(store.view.services.count == 20)
    let entries = try log.storage.readEntries(after: 0, byteLimit: .max)
    // The first entry is the empty one with which the leader began its term.
    #expect(entries.map(\.index) == Array(1...21))
    #expect(entries.map(\.term) == Array(repeating: 1, count: 21))
    try await log.close()
  }

  @Test func aSingleProposalDoesNotWaitForABatch() async throws {
    let scratch = ScratchStore()
    let (store, log) = try await scratch.open()
    let gate = DispatchSemaphore(value: 0)
    log.writeThread.async { gate.wait() }
    log.proposeThread.suspend()
    let update = Task { try await store.update { try $0.put(makeService("a")) } }
    while log.state.withLockedValue({ $0.proposals.isEmpty }) { await Task.yield() }
    #expect(log.state.withLockedValue { $0.unplaced.isEmpty && $0.isWriting })
    log.proposeThread.resume()
    gate.signal()
    try await update.value
    try await log.close()
  }

  @Test func aCommandOverTheSizeLimitIsRefused() async throws {
    let scratch = ScratchStore()
    let (store, log) = try await scratch.open()
    let tooLarge = SecretValue(
      secret: "s", version: 1, sealedData: [UInt8](repeating: 1, count: maximumCommandSize + 1))
    let error = await #expect(throws: WarrenError.self) { try await store.update { try $0.put(tooLarge) } }
    #expect(error?.code == .invalidArgument)
    let fitting = SecretValue(
      secret: "s", version: 1, sealedData: [UInt8](repeating: 1, count: maximumCommandSize - 1000))
    try await store.update { try $0.put(fitting) }
    #expect(store.view.secretValues.count == 1)
    try await log.close()
  }

  @Test func theProposalQueueIsBounded() async throws {
    let scratch = ScratchStore()
    scratch.limits.waitingProposals = 3
    let (store, log) = try await scratch.open()
    let gate = DispatchSemaphore(value: 0)
    log.writeThread.async { gate.wait() }
    try await withThrowingTaskGroup { group in
      for number in 0..<3 { group.addTask { try await store.update { try $0.put(makeService("s\(number)")) } } }
      while log.state.withLockedValue({ $0.proposals.count }) < 3 { await Task.yield() }
      let error = await #expect(throws: WarrenError.self) { try await store.update { try $0.put(makeService("more")) } }
      #expect(error?.code == .resourceExhausted)
      gate.signal()
      try await group.waitForAll()
    }
    try await store.update { try $0.put(makeService("more")) }
    #expect(store.view.services.count == 4)
    try await log.close()
  }

  @Test func theLogIsCompactedWhileWritesContinue() async throws {
    let scratch = ScratchStore()
    scratch.limits.entriesPerSnapshot = 50
    var (store, log) = try await scratch.open()
    for round in 0..<10 {
      try await withThrowingTaskGroup { [store] group in
        for writer in 0..<30 {
          group.addTask { try await store.update { try $0.put(makeService("s\(round)-\(writer)")) } }
        }
        try await group.waitForAll()
      }
    }
    let before = store.view
    try await log.close()
    let (first, last) = (log.storage.snapshot.index, log.storage.lastIndex)
    #expect(last == 301)
    #expect(first >= 50)
    (store, log) = try await scratch.open()
    #expect(store.view == before)
    try await log.close()
  }

  @Test func aSnapshotExcludesEntriesCommittedWhileItIsTaken() async throws {
    let scratch = ScratchStore()
    var limits = RaftMember.Limits()
    // The first entry is the empty one with which the leader begins its term.
    limits.entriesPerSnapshot = 2
    let journal = Journal()
    let log = try await RaftMember.start(
      storage: try scratch.create(), stateMachine: journal, limits: limits,
      logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    journal.beforePicture.withLockedValue {
      $0 = {
        Task { try await log.propose([2]) }
        // Waits for the commit. The entry is then queued for applying, or the write thread has applied it.
        while log.state.withLockedValue({ $0.applies.isEmpty }), journal.commands.count < 2 { sched_yield() }
      }
    }
    // The command is too large for the write thread to apply inline, so another thread takes the snapshot.
    let large = [UInt8](repeating: 1, count: 20_000)
    _ = try await log.propose(large)
    while journal.commands.count < 2 || log.state.withLockedValue({ $0.snapshots.running }) { await Task.yield() }
    journal.beforePicture.withLockedValue { $0 = nil }
    let (info, data) = try #require(try log.onWriteThread { try $0.readSnapshot() })
    try await log.close()
    let pictured = Journal()
    try SessionStateMachine(pictured).restore(data, index: info.index)
    #expect(info.index == 2)
    #expect(pictured.commands.map(\.count) == [large.count])
    #expect(journal.commands.map(\.count) == [large.count, 1])
  }

  /// Applying a configuration change waits for the write thread, so applying it there would deadlock.
  @Test func aChangeOfMembersIsNotAppliedOnTheWriteThread() async throws {
    let cluster = RaftTestCluster()
    try await cluster.start([1], founders: [1, 2, 3])
    let member = try #require(cluster.members[1])
    let change = ConfigurationChange([.init(.addLearner, 4)])
    let entries = [
      Entry(term: 1, index: 1, data: [1]), Entry(term: 1, index: 2, kind: .configurationChange, data: change.encoded),
    ]
    member.receive([Message(.append, to: 1, from: 2, term: 1, entries: entries)])
    await cluster.settle()
    member.writeThread.async {
      member.change { state in
        try? state.node.step(Message(.heartbeat, to: 1, from: 2, term: 1, commit: 1))
        // This runs after the command is known to be committed, and before it is applied.
        state.answers.append { member.receive([Message(.heartbeat, to: 1, from: 2, term: 1, commit: 2)]) }
      }
    }
    while member.state.withLockedValue({ $0.applied < 2 }) { await Task.yield() }
    #expect(member.state.withLockedValue { $0.configuration.learners } == [4])
    try await cluster.close()
  }

  @Test func aMembershipChangeMadeWhileASnapshotIsBeingTakenIsIncludedInTheNextSnapshot() async throws {
    let cluster = RaftTestCluster()
    try await cluster.start([1])
    let member = try #require(cluster.members[1])
    let gate = DispatchSemaphore(value: 0)
    member.snapshotThread.async { gate.wait() }
    for _ in 0..<2 { _ = try await member.change(members: ConfigurationChange([.init(.update, 1)])) }
    gate.signal()
    // The next snapshot is taken without any further write.
    #expect(await cluster.run { member.storage.snapshot.index == member.storage.lastIndex } != nil)
    try await cluster.close()
  }

  @Test func aClosedLogRefusesProposalsAndReads() async throws {
    let (store, log) = try await ScratchStore().open()
    let runner = Task { try await log.run() }
    let leadership = log.leadershipChanges()
    try await store.update { try $0.put(makeService("a")) }
    runner.cancel()
    try await runner.value
    let error = await #expect(throws: WarrenError.self) { try await store.update { try $0.put(makeService("b")) } }
    #expect(error?.code == .unavailable)
    #expect(await leadership.reduce(into: []) { $0.append($1) } == [Leadership(term: 1, isLeader: true)])
    await #expect(throws: WarrenError.self) { try await log.readBarrier() }
  }

  /// Needs root: mounts a small tmpfs.
  @Test func aMemberRefusesWritesOnAFullDiskAndRecovers() async throws {
    let scratch = ScratchStore()
    try FileManager.default.createDirectory(atPath: scratch.directory, withIntermediateDirectories: true)
    try #require(mount("tmpfs", scratch.directory, "tmpfs", 0, "size=2m") == 0, "run the tests as root")
    defer { umount2(scratch.directory, Int32(MNT_DETACH)) }
    scratch.limits.entriesPerSnapshot = 20
    var (store, log) = try await scratch.open()
    let filler = FileManager.default.createFile(atPath: scratch.directory + "/filler", contents: Data(count: 1_500_000))
    #expect(filler)
    var acknowledged: Set<String> = []
    var refused = 0
    for number in 0..<400 {
      var service = makeService("s\(number)")
      service.spec.labels["fill"] = String(repeating: "x", count: 5000)
      do {
        try await store.update { [service] in try $0.put(service) }
        acknowledged.insert("s\(number)")
      } catch let error as WarrenError where error.code == .resourceExhausted {
        refused += 1
        #expect(try await log.readBarrier() > 0, "what is there can be read")
        if refused == 3 { unlink(scratch.directory + "/filler") }
      }
      if refused >= 3, acknowledged.contains("s\(number)") { break }
    }
    #expect(refused >= 3)
    #expect(Set(store.view.services.map(\.id.rawValue)) == acknowledged)
    try await log.close()
    (store, log) = try await scratch.open()
    #expect(Set(store.view.services.map(\.id.rawValue)) == acknowledged)
    try await log.close()
  }

  @Test func aFailedApplyClosesTheLog() async throws {
    let (store, log) = try await ScratchStore().open()
    let runner = Task { try await log.run() }
    await #expect(throws: WarrenError.self) { try await log.propose([0xff, 0xff]) }
    await #expect(throws: WarrenError.self) { try await runner.value }
    await #expect(throws: WarrenError.self) { try await store.update { try $0.put(makeService("a")) } }
  }

  /// A leader's reads wait until an entry of its own term has committed the entries of earlier terms.
  @Test func aRestartBeginsANewTermAndKeepsAllWrites() async throws {
    let scratch = ScratchStore()
    for term in 1...3 as ClosedRange<UInt64> {
      let (store, log) = try await scratch.open()
      #expect(log.leadership == Leadership(term: term, isLeader: true))
      #expect(store.view.services.count == Int(term) - 1)
      try await store.update { try $0.put(makeService("s\(term)")) }
      #expect(try await log.readBarrier() == log.storage.lastIndex)
      try await log.close()
    }
  }

  /// An earlier version wrote this log: commands without session envelopes, all of one term.
  @Test func aSingleManagerCanOpenALogWrittenByAnEarlierVersion() async throws {
    let scratch = ScratchStore()
    let commands = try ["a", "b", "c"].map { name -> [UInt8] in
      var transaction = StoreTransaction(base: StoreView())
      try transaction.put(makeService(name))
      return try transaction.command(at: .epoch).serialized()
    }
    let storage = try scratch.create()
    try storage.write([
      LogWrite(
        hardState: HardState(term: 1, vote: 1, commit: 3),
        entries: commands.enumerated().map { Entry(term: 1, index: UInt64($0.offset) + 1, data: $0.element) })
    ])
    try storage.close()
    let (store, log) = try await scratch.open()
    #expect(Set(store.view.services.map(\.spec.name)) == ["a", "b", "c"])
    #expect(log.leadership.term == 2)
    try await log.close()
  }

  @Test func aMultiManagerLogCannotBeOpenedWithoutATransport() async throws {
    let scratch = ScratchStore()
    try scratch.create(founders: [1, 2, 3]).close()
    let error = await #expect(throws: WarrenError.self) { try await scratch.open() }
    #expect(error?.code == .failedPrecondition)
    #expect(error?.message.contains("other managers") == true)
  }
}

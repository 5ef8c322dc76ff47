import ClusterModel
import NIOConcurrencyHelpers
import Raft
import TestKit
import Testing

@testable import Consensus
@testable import ManagerTestKit

/// Proposals and reads in a cluster of three, with and without a quorum.
struct RaftClusterTests {
  @Test func everyMemberAcceptsProposalsAndServesReads() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let members = cluster.members.values
    for (number, member) in members.enumerated() {
      let index = try await cluster.run { try await member.propose([UInt8(number)]) }
      #expect(try await cluster.run { try await member.readBarrier() } >= index)
    }
    #expect(await cluster.run { cluster.agree(on: 3) } != nil)
    try await cluster.close()
  }

  @Test func aRejectedCommandReturnsItsErrorToTheProposerOnAnyMember() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    for member in cluster.members.values {
      let error = await #expect(throws: WarrenError.self) { try await cluster.run { try await member.propose([0xff]) } }
      #expect(error?.code == .conflict)
    }
    try await cluster.close()
  }

  @Test func aLeaderWithoutAQuorumServesNoReadsAndStepsDown() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (id, old) = try (#require(cluster.leaderID), #require(cluster.leader))
    let others = cluster.members.keys.filter { $0 != id }
    cluster.network.partition([id], from: others)
    let read = NIOLockedValueBox<LogIndex?>(nil)
    let reader = Task {
      let index = try await old.readBarrier()
      read.withLockedValue { $0 = index }
    }
    let proposal = Task { try await old.propose([7]) }
    #expect(
      await cluster.run {
        others.contains { cluster.members[$0]?.leadership.isLeader == true } && !old.leadership.isLeader
      } != nil)
    #expect(read.withLockedValue { $0 } == nil)
    cluster.network.heal()
    #expect(await cluster.run { cluster.agree(on: 1) } != nil)
    #expect(try await cluster.run { try await proposal.value } > 0)
    try await cluster.run { try await reader.value }
    try await cluster.close()
  }

  @Test func aReadIndexResponseFromBeforeARestartIsIgnored() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (leader, term) = try (#require(cluster.leaderID), #require(cluster.leader?.leadership.term))
    let (id, member) = try #require(cluster.members.first { $0.key != leader })
    cluster.network.partition([id], from: cluster.members.keys.filter { $0 != id })
    let (session, number) = member.state.withLockedValue { ($0.session, $0.nextSequence) }
    let answered = NIOLockedValueBox(false)
    let reader = Task {
      _ = try await member.readBarrier()
      answered.withLockedValue { $0 = true }
    }
    while member.state.withLockedValue({ $0.reads[number] == nil }) { await Task.yield() }
    func answer(to session: UInt64) {
      let context = RaftMember.State.readContext(number, session: session)
      member.receive([Message(.readIndexResponse, to: id, from: leader, term: term, index: 0, context: context)])
    }
    answer(to: session &+ 1)
    #expect(member.state.withLockedValue { $0.reads[number] != nil })
    answer(to: session)
    try await reader.value
    #expect(answered.withLockedValue { $0 })
    try await cluster.close()
  }

  @Test func requestsTimeOutWithoutALeader() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (id, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    for other in cluster.members.keys where other != id { try await cluster.kill(other) }
    let error = await #expect(throws: WarrenError.self) { try await cluster.run { try await leader.propose([1]) } }
    #expect(error?.code == .unavailable)
    #expect(error?.message.contains("no leader") == true)
    await #expect(throws: WarrenError.self) { try await cluster.run { try await leader.readBarrier() } }
    try await cluster.close()
  }

  /// Timeouts follow the clock and not ticks: a busy machine skips most ticks, so its leader may not even have noticed
  /// that it lost the quorum.
  @Test(arguments: [10, 20, 150])
  func requestsTimeOutAtAnyTickRateAndNameTheUnreachableMembers(millisecondsEachTick: Int) async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (id, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    leader.setNames([1: "one", 2: "two", 3: "three"])
    cluster.tickTime = .milliseconds(millisecondsEachTick)
    let others = cluster.members.keys.filter { $0 != id }
    cluster.network.partition([id], from: others)
    let start = cluster.network.now
    let proposal = Task { try await leader.propose([1]) }
    let read = Task { try await leader.readBarrier() }
    while leader.state.withLockedValue({ $0.proposals.isEmpty || $0.reads.isEmpty }) { await Task.yield() }
    for request in [proposal, read] {
      let error = await #expect(throws: WarrenError.self) { try await cluster.run { try await request.value } }
      #expect(error?.code == .unavailable)
      for name in others.map({ ["one", "two", "three"][Int($0.rawValue) - 1] }) {
        #expect(error?.message.contains(name) == true)
      }
    }
    #expect(cluster.network.now - start < .seconds(5))
    try await cluster.close()
  }

  /// The member receives a read index from the leader, but is cut off from the entries up to that index.
  @Test func aReadFailsIfTheMemberNeverCatchesUpToTheReadIndex() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (leader, term) = try (#require(cluster.leaderID), #require(cluster.leader?.leadership.term))
    let (id, member) = try #require(cluster.members.first { $0.key != leader })
    cluster.network.partition([id], from: cluster.members.keys.filter { $0 != id })
    let read = Task { try await member.readBarrier() }
    while member.state.withLockedValue({ $0.reads.isEmpty }) { await Task.yield() }
    let context = member.state.withLockedValue { state in
      state.reads.keys.first.map { RaftMember.State.readContext($0, session: state.session) }
    }
    member.receive([
      Message(.readIndexResponse, to: id, from: leader, term: term, index: 100, context: try #require(context))
    ])
    #expect(member.state.withLockedValue { $0.reads.isEmpty && !$0.confirmedReads.isEmpty })
    await #expect(throws: WarrenError.self) { try await cluster.run { try await read.value } }
    try await cluster.close()
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>)
  func eachAcknowledgedCommandIsAppliedOnceOnALossyNetwork(seed: UInt64) async throws {
    let faults = MemoryNetwork.Faults(drop: 0.1, duplicate: 0.1, delay: .zero ... .milliseconds(60))
    var limits = RaftMember.Limits()
    limits.entriesPerSnapshot = 40
    limits.trailingBytes = 500...500
    let cluster = try await RaftTestCluster.withLeader(seed: seed, faults: faults, limits: limits)
    var dice = SeededGenerator(seed: seed)
    var wanted: Set<[UInt8]> = []
    for round in 0..<6 {
      let victim = try #require(cluster.members.keys.sorted { $0.rawValue < $1.rawValue }.randomElement(using: &dice))
      let proposers = cluster.members.filter { $0.key != victim }.map(\.value)
      let commands = (0..<30).map { [UInt8(round), UInt8($0)] }
      let proposals = Task {
        try await withThrowingTaskGroup { group in
          for (number, command) in commands.enumerated() {
            group.addTask { try await proposers[number % proposers.count].propose(command) }
          }
          try await group.waitForAll()
        }
      }
      await cluster.settle()
      try await cluster.kill(victim)
      try await cluster.run { try await proposals.value }
      wanted.formUnion(commands)
      try await cluster.start([victim])
    }
    cluster.network.setFaults(.init())
    #expect(await cluster.run { cluster.agree(on: wanted.count) } != nil)
    #expect(Set(try #require(cluster.journals[1]?.commands)) == wanted)
    try await cluster.close()
  }
}

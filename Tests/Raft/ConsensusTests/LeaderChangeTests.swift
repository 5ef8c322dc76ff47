import ClusterModel
import Dispatch
import Foundation
import Glibc
import Raft
import TestKit
import Testing

@testable import Consensus
@testable import ManagerTestKit

/// Leaders that crash, shut down or can no longer write, and the members that succeed them.
struct LeaderChangeTests {
  @Test func followersNoticeThatTheLeaderHasExitedWithoutWaitingForAnElectionTimeout() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (old, term) = try (#require(cluster.leaderID), #require(cluster.leader?.leadership.term))
    try await cluster.kill(old)
    // Nobody waits for an election timeout.
    while cluster.members.values.contains(where: { $0.raftLeader == old }) { await Task.yield() }
    #expect(await cluster.run { cluster.leader != nil } != nil)
    #expect(try #require(cluster.leader?.leadership.term) > term)
    let leader = try #require(cluster.leader)
    _ = try await cluster.run { try await leader.propose([1]) }
    try await cluster.start([old])
    #expect(await cluster.run { cluster.agree(on: 1) } != nil)
    try await cluster.close()
  }

  /// Pending proposals are sent again to the next leader, even if the old one had them. Each is applied once.
  @Test func proposalsSurviveTheLossOfTheLeader() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let old = try #require(cluster.leaderID)
    let followers = cluster.members.filter { $0.key != old }
    let wanted = 40
    try await withThrowingTaskGroup { group in
      for number in 0..<wanted {
        let member = try #require(followers.values.dropFirst(number % 2).first)
        group.addTask { try await member.propose([UInt8(number)]) }
        if number == wanted / 2 {
          await cluster.settle()
          // The leader's messages are dropped from now on, and then it is killed.
          for id in followers.keys { cluster.network.cut(old, to: id) }
        }
      }
      try await cluster.kill(old)
      cluster.network.heal()
      #expect(await cluster.run { cluster.agree(on: wanted) } != nil)
      try await group.waitForAll()
    }
    let commands = try #require(followers.keys.first.flatMap { cluster.journals[$0]?.commands })
    #expect(Set(commands) == Set((0..<wanted).map { [UInt8($0)] }))
    try await cluster.close()
  }

  @Test func aLeaderThatShutsDownTransfersLeadership() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (id, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    let running = Task { try await leader.run() }
    _ = try await cluster.run { try await leader.propose([1]) }
    running.cancel()
    let ticks = await cluster.run { cluster.leaderID.map { $0 != id } ?? false }
    // The transfer takes less than the shortest election timeout.
    #expect(try #require(ticks) < 30)
    try await running.value
    await #expect(throws: WarrenError.self) { try await leader.propose([2]) }
    cluster.network.kill(id)
    #expect(await cluster.run { cluster.leader != nil } != nil)
    try await cluster.close()
  }

  @Test func aLeaderWithAStalledDiskIsReplaced() async throws {
    let cluster = try await RaftTestCluster.withLeader()
    let (id, leader) = try (#require(cluster.leaderID), #require(cluster.leader))
    let gate = DispatchSemaphore(value: 0)
    leader.writeThread.async { gate.wait() }
    cluster.stalled = [id]
    let proposal = Task { try await leader.propose([1]) }
    #expect(await cluster.run { cluster.leaderID.map { $0 != id } ?? false } != nil)
    gate.signal()
    cluster.stalled = []
    #expect(await cluster.run { cluster.agree(on: 1) } != nil)
    #expect(try await cluster.run { try await proposal.value } > 0)
    try await cluster.close()
  }

  /// Needs root: mounts a small tmpfs.
  @Test func aLeaderOnAFullFileSystemStepsDownAndCatchesUp() async throws {
    let cluster = RaftTestCluster()
    let small = cluster.directory(of: 1)
    try FileManager.default.createDirectory(atPath: small, withIntermediateDirectories: true)
    try #require(mount("tmpfs", small, "tmpfs", 0, "size=4m") == 0, "run the tests as root")
    defer { umount2(small, Int32(MNT_DETACH)) }
    try await cluster.start([1, 2, 3], founders: [1, 2, 3])
    #expect(await cluster.run { cluster.leader != nil } != nil)
    while cluster.leaderID != 1 {
      cluster.members[1]?.change { $0.node.campaign() }
      cluster.leader?.change { $0.node.transferLeadership(to: 1) }
      await cluster.run { cluster.leaderID == 1 }
    }
    let filler = FileManager.default.createFile(atPath: small + "/filler", contents: Data(count: 3_000_000))
    #expect(filler)
    let proposer = try #require(cluster.members[2])
    for number in 0..<40 as Range<UInt8> {
      _ = try await cluster.run { try await proposer.propose([number] + [UInt8](repeating: 7, count: 60_000)) }
    }
    #expect(cluster.leaderID != 1)
    #expect(cluster.journals[1]?.commands.count ?? 0 < 40)
    unlink(small + "/filler")
    #expect(await cluster.run { cluster.agree(on: 40) } != nil)
    try await cluster.close()
  }
}

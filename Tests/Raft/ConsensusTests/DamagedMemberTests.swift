import ClusterModel
import Foundation
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import Testing

@testable import ClusterStore
@testable import Consensus
@testable import ManagerTestKit

/// One member of three has lost entries that it had acknowledged.
struct DamagedMemberTests {
  enum Damage: CaseIterable {
    /// One bit of an entry is flipped.
    case flippedBit
    /// An administrator restored an older copy of the directory.
    case olderCopy
    /// Older content was written into the existing files, so the member cannot detect it by itself.
    case olderContent
  }

  private func command(_ number: UInt8) -> [UInt8] { [number] + [UInt8](repeating: 0x5a, count: 50) + [number] }

  private func files(of directory: String) throws -> [String: Data] {
    let names = try FileManager.default.contentsOfDirectory(atPath: directory)
    return try Dictionary(
      uniqueKeysWithValues: names.map { ($0, try Data(contentsOf: URL(fileURLWithPath: directory + "/" + $0))) })
  }

  private func inflict(_ damage: Damage, on directory: String, earlier: [String: Data]) throws {
    switch damage {
    case .flippedBit:
      let database = URL(fileURLWithPath: directory + "/log.sqlite")
      var bytes = try Data(contentsOf: database)
      let entry = try #require(bytes.range(of: Data(command(12))))
      bytes[entry.lowerBound + 20] ^= 1
      try overwrite(database, with: bytes)
    case .olderCopy:
      try FileManager.default.removeItem(atPath: directory)
      try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
      for (name, content) in earlier { try content.write(to: URL(fileURLWithPath: directory + "/" + name)) }
    case .olderContent:
      for (name, content) in earlier { try overwrite(URL(fileURLWithPath: directory + "/" + name), with: content) }
    }
  }

  /// Writes in place, so that the file keeps its inode.
  private func overwrite(_ url: URL, with content: Data) throws {
    let file = try FileHandle(forWritingTo: url)
    try file.truncate(atOffset: 0)
    try file.write(contentsOf: content)
    try file.close()
  }

  @Test(arguments: Damage.allCases, [true, false])
  func aMemberWithADamagedLogCanRejoinOnlyUnderANewID(_ damage: Damage, ledBefore: Bool) async throws {
    let cluster = RaftTestCluster()
    cluster.limits.entriesPerSnapshot = 1000
    try await cluster.start([1, 2, 3], founders: [1, 2, 3])
    try #require(await cluster.run { cluster.leader != nil } != nil)
    var proposed: UInt8 = 0
    func propose(_ count: Int) async throws {
      try #require(await cluster.run { cluster.leader != nil } != nil)
      let leader = try #require(cluster.leader)
      for _ in 0..<count {
        proposed += 1
        _ = try await cluster.run { [command = command(proposed)] in try await leader.propose(command) }
      }
    }
    func change(_ steps: ConfigurationChange.Step...) async throws {
      try #require(await cluster.run { cluster.leader != nil } != nil)
      let leader = try #require(cluster.leader)
      _ = try await cluster.run { try await leader.change(members: ConfigurationChange(steps)) }
    }
    /// Kills a member, and returns whether the others have a leader without it.
    func findsALeader(without id: MemberID) async throws -> Bool {
      try await cluster.kill(id)
      await cluster.run(limit: 100) { false }
      let found = await cluster.run(limit: 600) { cluster.leader != nil } != nil
      #expect(found || cluster.leader == nil)
      return found
    }

    try await propose(10)
    let old = try #require(cluster.members.first { $0.value.leadership.isLeader == ledBefore }?.key)
    let directory = cluster.directory(of: old) + "/raft"
    #expect(await cluster.run { cluster.agree(on: 10) } != nil)
    try await cluster.kill(old)
    let earlier = try files(of: directory)
    try await cluster.start([old])
    try await propose(10)
    #expect(await cluster.run { cluster.agree(on: 20) } != nil)

    // The damaged log is refused at the start or on the leader's first message, and then at every start.
    try await cluster.kill(old)
    try inflict(damage, on: directory, earlier: earlier)
    if damage == .olderContent {
      try await cluster.start([old])
      let member = try #require(cluster.members[old])
      let error = await #expect(throws: WarrenError.self) { try await cluster.run { try await member.run() } }
      #expect(error?.code == .dataLoss)
      #expect(!member.leadership.isLeader)
      try await cluster.kill(old)
    }
    let refused = await #expect(throws: WarrenError.self) { try await cluster.start([old]) }
    #expect(refused?.code == .dataLoss)
    #expect(refused?.message.contains("rejoin as a new member") == true, "\(String(describing: refused))")
    try await propose(5)
    #expect(try LogRecovery(dataDirectory: cluster.directory(of: old)).inspect().damage != nil)

    // Under a new id the member has no vote yet, so it forms no majority with one of the others.
    let new: MemberID = 4
    let aside = try cluster.rejoin(old, as: new)
    #expect(FileManager.default.fileExists(atPath: aside + "/log.sqlite"))
    try await cluster.start([new])
    let member = try #require(cluster.members[new])
    let others = cluster.members.keys.filter { $0 != new }.sorted()
    #expect(try await !findsALeader(without: others[0]))
    member.change { $0.node.campaign() }
    await cluster.run(limit: 100) { false }
    #expect(!member.leadership.isLeader && member.storage.hardState.vote == .none)
    try await cluster.start([others[0]])

    // As a learner it has every entry, and still no vote.
    try await change(.init(.addLearner, new))
    try await propose(5)
    #expect(await cluster.run { cluster.agree(on: 30) } != nil)
    #expect(try await !findsALeader(without: others[1]))
    #expect(!member.leadership.isLeader && member.storage.hardState.vote == .none)
    try await cluster.start([others[1]])

    // One configuration change replaces the old member with the new one.
    try await change(.init(.addVoter, new), .init(.remove, old))
    #expect(
      await cluster.run {
        cluster.members.values.allSatisfy {
          $0.state.withLockedValue { $0.configuration.voters } == MemberSet(others + [new])
        }
      }
        != nil)
    #expect(try await findsALeader(without: others[0]))
    try await propose(5)
    try await cluster.start([others[0]])
    #expect(await cluster.run { cluster.agree(on: 35) } != nil)
    #expect(cluster.journals[new]?.commands == (1...35).map { command($0) })
    try await cluster.close()
  }
}

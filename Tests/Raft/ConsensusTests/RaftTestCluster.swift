import ClusterModel
import Foundation
import Logging
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import RaftTransport
import TestKit
import Testing

@testable import ClusterStore
@testable import Consensus

/// Members of one cluster on real disks, a network in memory, and a clock that only the test moves.
final class RaftTestCluster {
  let directory = NSTemporaryDirectory() + "warren-raft-" + UUID().uuidString
  let network: MemoryNetwork
  var limits = RaftMember.Limits()
  /// The virtual time between two ticks. More than the nominal interval models a busy machine that skips ticks.
  var tickTime = Duration.milliseconds(10)
  /// The timeout of a proposal or a read, in virtual time.
  var requestTime = RaftTiming.lan.requestTime
  private let start = ContinuousClock.now
  /// Wraps a member's database, to inject faults.
  var disk: (MemberID, LogDatabase) -> any MemberStorage = { $1 }
  private(set) var members: [MemberID: RaftMember] = [:]
  private(set) var journals: [MemberID: Journal] = [:]
  private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

  init(seed: UInt64 = 1, faults: MemoryNetwork.Faults = .init()) { network = MemoryNetwork(seed: seed, faults: faults) }
  deinit { try? FileManager.default.removeItem(atPath: directory) }

  /// Starts three voters, and waits until they have elected a leader.
  static func withLeader(
    seed: UInt64 = 1, faults: MemoryNetwork.Faults = .init(), limits: RaftMember.Limits = .init()
  ) async throws -> RaftTestCluster {
    let cluster = RaftTestCluster(seed: seed, faults: faults)
    cluster.limits = limits
    try await cluster.start([1, 2, 3], founders: [1, 2, 3])
    try #require(await cluster.run { cluster.leader != nil } != nil)
    return cluster
  }

  func directory(of id: MemberID) -> String { "\(directory)/\(homes[id, default: id].rawValue)" }

  /// For a member that has rejoined, the earlier id whose directory it uses.
  private var homes: [MemberID: MemberID] = [:]

  /// Gives a member's machine a new id and an empty log. Returns the directory to which the old files were moved.
  func rejoin(_ old: MemberID, as new: MemberID) throws -> String {
    homes[new] = homes[old, default: old]
    return try LogRecovery(dataDirectory: directory(of: new)).rejoin(
      as: LogIdentity(clusterID: "c", nodeID: NodeID("n\(homes[new, default: new].rawValue)"), memberID: new.rawValue))
  }

  /// Starts members from their disks, or with empty ones. A member that is no founder waits to be added.
  func start(_ ids: [MemberID], founders: MemberSet? = nil) async throws {
    for id in ids {
      let path = directory(of: id)
      let storage =
        LogDatabase.exists(dataDirectory: path)
        ? try LogDatabase.open(dataDirectory: path, logger: logger)
        : try LogDatabase.create(
          dataDirectory: path,
          identity: LogIdentity(clusterID: "c", nodeID: NodeID("n\(id.rawValue)"), memberID: id.rawValue),
          founders: founders,
          logger: logger)
      let transport = network.transport(of: id)
      transport.setPeers(
        Dictionary(uniqueKeysWithValues: (1...9).map { (MemberID(rawValue: $0), HostPort(host: "", port: 0)) }))
      var timing = RaftTiming.lan
      timing.tick = nil
      timing.requestTime = requestTime
      let journal = Journal()
      journals[id] = journal
      members[id] = try await RaftMember.start(
        storage: disk(id, storage), stateMachine: journal, transport: transport, timing: timing, limits: limits,
        now: { [start, network] in start + network.now }, logger: logger)
    }
  }

  /// Stops a member like a crash: a write in progress may or may not reach the disk.
  func kill(_ id: MemberID) async throws {
    network.kill(id)
    try await members.removeValue(forKey: id)?.close()
  }

  func close() async throws { for id in members.keys { try await kill(id) } }

  var leader: RaftMember? {
    members.values.filter { $0.leadership.isLeader }.max { $0.leadership.term < $1.leadership.term }
  }
  var leaderID: MemberID? { leader?.id }

  /// Ticks until the condition holds. All members finish their pending work between two ticks.
  /// - Returns: the number of ticks, or nil if the condition did not hold within `limit`.
  @discardableResult
  func run(limit: Int = 3000, until condition: () -> Bool) async -> Int? {
    for ticks in 0..<limit {
      await settle()
      if condition() { return ticks }
      for member in members.values { member.tick() }
      network.advance(by: tickTime)
    }
    return nil
  }

  /// Ticks until `work` has finished.
  func run<Result: Sendable>(while work: @Sendable @escaping () async throws -> Result) async throws -> Result {
    let done = NIOLockedValueBox(false)
    async let result = {
      defer { done.withLockedValue { $0 = true } }
      return try await work()
    }()
    await run(limit: .max) { done.withLockedValue { $0 } }
    return try await result
  }

  func settle() async {
    var quiet = 0
    while quiet < 3 {
      await Task.yield()
      await network.drained()
      let isBusy = members.values.contains { member in
        member.state.withLockedValue { state in
          let isMoving =
            state.isWriting || state.isApplying || state.snapshots.running || !state.outgoing.isEmpty
            || !state.unplaced.isEmpty
          return isMoving && state.end == nil && !state.isDiskFull && !stalled.contains(state.node.id)
        }
      }
      quiet = isBusy ? 0 : quiet + 1
    }
  }

  /// Members whose threads the test has blocked. `settle` does not wait for them.
  var stalled: Set<MemberID> = []

  /// Whether all running members have applied the same `count` commands.
  func agree(on count: Int) -> Bool {
    let all = members.keys.compactMap { journals[$0]?.commands }
    return all.allSatisfy { $0.count == count && $0 == all.first }
  }
}

/// A state machine that records all commands in order. It rejects those that begin with 0xff, and marks those that
/// begin with 0xfe as urgent.
final class Journal: ReplicatedStateMachine {
  private let state = NIOLockedValueBox<[[UInt8]]>([])
  /// Called once, before the next commands are applied, by the thread that applies them.
  let beforeApplying = NIOLockedValueBox<(@Sendable () -> Void)?>(nil)
  /// Called before a snapshot is taken, by the thread that takes it.
  let beforePicture = NIOLockedValueBox<(@Sendable () -> Void)?>(nil)

  var commands: [[UInt8]] { state.withLockedValue { $0 } }

  func apply(_ entries: [CommittedEntry]) throws -> [ApplyOutcome] {
    beforeApplying.withLockedValue { $0.take() }?()
    return entries.map { entry in
      if entry.command.first == 0xff { return .rejected(WarrenError(.conflict, "no")) }
      state.withLockedValue { $0.append(entry.command) }
      return .accepted(isUrgent: entry.command.first == 0xfe)
    }
  }

  func snapshot() -> @Sendable () throws -> [UInt8] {
    beforePicture.withLockedValue { $0 }?()
    let commands = commands
    return { Self.bytes(commands) }
  }

  static func bytes(_ commands: [[UInt8]]) -> [UInt8] { commands.flatMap { UInt64($0.count).littleEndianBytes + $0 } }

  func restore(_ snapshot: [UInt8], index: LogIndex) throws {
    var commands: [[UInt8]] = []
    var rest = snapshot[...]
    while !rest.isEmpty {
      var numbers = NumberReader(rest)
      guard let size = numbers.next() else { throw WarrenError(.dataLoss, "no snapshot") }
      commands.append(Array(numbers.rest.prefix(Int(size))))
      rest = numbers.rest.dropFirst(Int(size))
    }
    state.withLockedValue { $0 = commands }
  }
}

extension RaftMember {
  var id: MemberID { state.withLockedValue { $0.node.id } }
  var raftLeader: MemberID { state.withLockedValue { $0.node.softState.leader } }
}

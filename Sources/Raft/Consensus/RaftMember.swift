import ClusterModel
import Dispatch
package import Logging
import NIOConcurrencyHelpers
import Raft
package import RaftStorage
package import RaftTransport

/// This manager's member of the cluster's Raft group. It drives a `RawNode` with a disk, a transport and a clock.
///
/// Every input (a tick, a message, a proposal) changes the node under one lock, in `change`, which then hands on the
/// node's output. Nothing blocks under that lock, so neither a slow disk nor a large apply delays a heartbeat.
/// - The write thread stores entries. Those that arrive during one sync share the next transaction.
/// - The apply thread passes committed entries to the state machine and answers their proposers. Small batches are
///   applied inline, because waking the thread would take longer.
/// - The snapshot thread encodes snapshots, after which the log is compacted.
///
/// Any member accepts proposals and reads, forwards them to the leader, and retries them until they expire.
/// `SessionTable` ensures that a retried proposal is applied only once. A full disk suspends the member's writes until
/// there is space; any other storage error stops it, and `run()` throws.
package final class RaftMember: ReplicatedLog, Sendable {
  package struct Limits: Sendable {
    /// The limits on the number and total size of pending proposals. Beyond either, new ones are refused.
    package var waitingProposals = 8192
    package var waitingBytes = 64 << 20
    /// The limit on the entries being applied at a time, in bytes.
    package var applyBytes = 4 << 20
    /// The limit on the entries in one message, in bytes.
    package var messageBytes = 512 << 10
    /// The limits on unacknowledged appends to one follower.
    package var inflightMessages = 256
    package var inflightBytes = 16 << 20
    /// A snapshot is taken after `entriesPerSnapshot` new entries, or when the total size of the new entries reaches
    /// the size of the last snapshot, clamped to `bytesPerSnapshot`. These limits also bound memory use, because
    /// entries stay in memory until they are compacted.
    package var entriesPerSnapshot = 10_000
    package var bytesPerSnapshot = (2 << 20)...(16 << 20)
    /// The bytes of entries that compaction keeps in memory for followers that are slightly behind. Compaction keeps as
    /// many bytes as the snapshot has, clamped to this range; beyond that, sending the snapshot is cheaper. It keeps
    /// more while a snapshot is being sent, so that the receiver can catch up from the log afterwards.
    package var trailingBytes = (1 << 20)...(4 << 20)
    package var trailingBytesWhileSending = 24 << 20

    package init() {}

    /// Returns how many bytes of entries compaction keeps, for a snapshot of `size` bytes with no transfer running.
    func trailing(snapshot size: Int) -> Int { min(max(size, trailingBytes.lowerBound), trailingBytes.upperBound) }
  }

  let storage: any MemberStorage
  let machine: SessionStateMachine
  let timing: RaftTiming
  let limits: Limits
  let logger: Logger
  let now: @Sendable () -> ContinuousClock.Instant
  let metrics = LogMetrics()
  let state: NIOLockedValueBox<State>
  /// Batches concurrent proposals.
  let proposeThread = DispatchQueue(label: "warren.raft.proposals", qos: .userInitiated)
  /// Runs all database writes.
  let writeThread = DispatchQueue(label: "warren.log")
  /// Applies committed entries, except for small batches (`State.isBriefToApply`).
  let applyThread = DispatchQueue(label: "warren.apply")
  let snapshotThread = DispatchQueue(label: "warren.snapshot", qos: .utility)
  let tickThread = DispatchQueue(label: "warren.raft.ticks", qos: .userInteractive)
  /// Wakes the tick thread before its deadline.
  let tickAlarm = TickAlarm()

  /// Restores the state machine from the snapshot and starts the member. A cluster's only member is the leader on
  /// return, and has applied its whole log. With several members, watch `leadershipChanges` for the leader.
  /// - Parameters:
  ///   - transport: carries messages to the other members, and must outlive this member. It may be nil only if there
  ///     are no other members.
  ///   - now: the clock for request timeouts.
  /// - Throws: `.dataLoss` if the log is damaged or was written by a newer Warren; `.failedPrecondition` if the log
  ///   lists other members and there is no transport.
  package static func start(
    storage: any MemberStorage, stateMachine: any ReplicatedStateMachine, transport: (any RaftTransport)? = nil,
    timing: RaftTiming = .lan,
    limits: Limits = Limits(), now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }, logger: Logger
  ) async throws -> RaftMember {
    let member = try RaftMember(
      storage: storage, machine: SessionStateMachine(stateMachine), transport: transport, timing: timing,
      limits: limits, now: now,
      logger: logger)
    if let transport { member.attach(transport) }
    if !member.startTicking() {
      member.change { $0.node.campaign() }
      // Wait until the new term's first entry is applied, and with it the whole log. If the log adds other members,
      // this member is no longer a quorum and the barrier may fail; that is not an error.
      do { _ = try await member.readBarrier() } catch  where !member.isAlone {}
    }
    logger.info(
      "log.opened",
      metadata: [
        "index": "\(storage.lastIndex)", "snapshot": "\(storage.snapshot.index)", "term": "\(storage.hardState.term)",
      ])
    return member
  }

  private init(
    storage: any MemberStorage, machine: SessionStateMachine, transport: (any RaftTransport)?, timing: RaftTiming,
    limits: Limits,
    now: @escaping @Sendable () -> ContinuousClock.Instant, logger: Logger
  ) throws {
    self.storage = storage
    self.machine = machine
    self.timing = timing
    self.limits = limits
    self.now = now
    self.logger = logger
    let snapshot = storage.snapshot
    let id = MemberID(rawValue: storage.identity.memberID)
    guard transport != nil || snapshot.configuration == ConfigurationState(voters: [id]) else {
      throw WarrenError(
        .failedPrecondition,
        "The log in \(storage.location.directory) belongs to a cluster with other managers, which this version of warren cannot speak to. Install a newer one."
      )
    }
    if let (info, data) = try storage.readSnapshot() { try machine.restore(data, index: info.index) }
    let node = try Self.node(
      storage, stable: storage.stableLog(), configuration: snapshot.configuration, upTo: snapshot.index, timing: timing,
      limits: limits)
    let schedule = SnapshotSchedule(
      entries: limits.entriesPerSnapshot, bytes: limits.bytesPerSnapshot, size: snapshot.size)
    state = NIOLockedValueBox(
      State(
        node: node, session: .random(in: 1...(.max)), applied: snapshot.index, configuration: snapshot.configuration,
        snapshots: schedule))
  }

  /// Builds a `RawNode` from the durable state.
  /// - Parameter known: the log index as of which `configuration` is current.
  static func node(
    _ storage: any MemberStorage, stable: StableLog, applied: LogIndex? = nil, configuration: ConfigurationState,
    upTo known: LogIndex,
    timing: RaftTiming, limits: Limits
  ) throws -> RawNode {
    var options = RaftOptions(
      id: MemberID(rawValue: storage.identity.memberID), electionTicks: timing.electionTicks,
      heartbeatTicks: timing.heartbeatTicks)
    options.candidateRetryTicks = timing.candidateRetryTicks
    // Once there is a snapshot, send it to every member with an empty log, even if the first entries are still in
    // memory.
    options.founders = storage.snapshot.index == 0 ? storage.snapshot.configuration.voters : []
    options.maxApplyingSize = limits.applyBytes
    options.maxMessageSize = limits.messageBytes
    options.maxInflightMessages = limits.inflightMessages
    options.maxInflightBytes = limits.inflightBytes
    let applied = applied ?? stable.base.index
    var hardState = storage.hardState
    if !hardState.isEmpty {
      hardState.commit = max(hardState.commit, applied)
      // The only member is a quorum by itself, so its durable entries count as committed. Stop at the next membership
      // change, because that change may add other members.
      if configuration == ConfigurationState(voters: [options.id]) {
        let change = stable.slice(stable.firstIndex..<(stable.lastIndex + 1)).first {
          $0.index > known && $0.kind != .command
        }
        hardState.commit = max(hardState.commit, change.map { $0.index - 1 } ?? stable.lastIndex)
      }
    }
    do {
      return try RawNode(
        options: options, hardState: hardState, configuration: configuration, stable: stable, applied: applied)
    } catch {
      throw storage.location.damage("it contradicts itself (\(error)).")
    }
  }

  /// Gives a transport to a member that started without one. The transport must outlive the member.
  package func attach(_ transport: any RaftTransport) {
    state.withLockedValue { $0.transport = transport }
    transport.attach(self)
  }

  package var leadership: Leadership { state.withLockedValue { $0.leadership } }

  package func leadershipChanges() -> AsyncStream<Leadership> {
    let (stream, continuation) = AsyncStream.makeStream(of: Leadership.self, bufferingPolicy: .bufferingNewest(1))
    let ended = state.withLockedValue { state in
      continuation.yield(state.leadership)
      guard state.end == nil else { return true }
      state.lastReader += 1
      state.leadershipReaders[state.lastReader] = continuation
      continuation.onTermination = { [weak self, number = state.lastReader] _ in
        self?.state.withLockedValue { $0.leadershipReaders[number] = nil }
      }
      return false
    }
    if ended { continuation.finish() }
    return stream
  }
}

import ClusterModel
import Raft
import RaftStorage
import RaftTransport

extension RaftMember {
  /// A proposal that was made on this member, and whose caller is waiting for the outcome.
  struct Proposal {
    enum Content {
      case command([UInt8])
      case change(ConfigurationChange)
    }

    var content: Content
    /// The term in which this member must be the leader to append the proposal; nil if any leader may append it.
    var term: UInt64?
    var continuation: CheckedContinuation<LogIndex, any Error>
    var bytes: Int
    /// Whether Raft has accepted the proposal, by appending it or by forwarding it to the leader.
    var isPlaced = false
    var triedAt: UInt64
    var expiresAt: ContinuousClock.Instant
  }

  struct Read {
    var continuation: CheckedContinuation<LogIndex, any Error>
    var askedAt: UInt64
    var expiresAt: ContinuousClock.Instant
  }

  /// A pending `rollCall()`, and the tick at which it began.
  struct RollCall {
    var continuation: CheckedContinuation<Set<MemberID>, Never>
    var begunAt: UInt64
  }

  /// The data of one `Ready` to store, and the messages to deliver once it is durable.
  struct WriteJob {
    /// A received snapshot that replaces the log.
    var snapshot: LogSnapshotInfo?
    var write: LogWrite
    var messages: [Message]
  }

  enum ApplyJob {
    case entries([Entry], then: [Message])
    /// Replaces the state machine's state with the stored snapshot.
    case restore(LogSnapshotInfo)
  }

  /// A snapshot that another member is sending.
  struct IncomingSnapshot {
    var offer: SnapshotOffer
    /// The number of chunks stored so far; nil until the storage has been asked.
    var stored: Int?
    /// Whether Raft has accepted the snapshot, which is then being installed.
    var isTaken = false
  }

  struct State {
    var node: RawNode
    let session: UInt64
    var nextSequence: UInt64 = 1
    var proposals: [UInt64: Proposal] = [:]
    /// A lower bound on the sequence numbers of pending proposals; see `ProposalEnvelope.floor`.
    var floor: UInt64 = 1
    var waitingBytes = 0
    /// The sequence numbers of the proposals that are queued to be passed to Raft.
    var unplaced: [UInt64] = []
    /// The reads that are waiting for a ReadIndex response, keyed by read number. After the response, a read moves to
    /// `confirmedReads` and waits there until its read index is applied.
    var reads: [UInt64: Read] = [:]
    var confirmedReads: [(index: LogIndex, read: Read)] = []
    /// The earliest time at which to check for expired requests again.
    var reviewAt: ContinuousClock.Instant?

    var writes: [WriteJob] = []
    var isWriting = false
    /// Whether `change` must wake the write thread after it has released the lock.
    var isWriteDue = false
    /// The tick at which the current write began, for detecting a stalled disk.
    var writingSince: UInt64 = 0
    var applies: [ApplyJob] = []
    var isApplying = false
    /// The tick until which a follower may delay applying; see `mayApplyLater`.
    var applyAt: UInt64 = 0
    var applied: LogIndex
    /// The membership as of `applied`.
    var configuration: ConfigurationState

    var transport: (any RaftTransport)?
    /// Messages to hand to the transport before the lock is released.
    var outbox: [Message] = []
    var notices = CommitNotices()
    /// Messages that wait for their term to become durable.
    var held: [Message] = []

    var leadership = Leadership(term: 0, isLeader: false)
    var snapshots: SnapshotSchedule
    /// The index of the snapshot being sent to each member. Its chunks must not be removed meanwhile.
    var outgoing: [MemberID: LogIndex] = [:]
    var incoming: IncomingSnapshot?
    /// The backoff, in ticks, of each member whose last snapshot transfer failed.
    var refusals: [MemberID: (pause: Int, until: UInt64)] = [:]

    var isTicking = false
    /// When the next tick is due.
    var tickDue = ContinuousClock.now
    /// The number of idle ticks that the tick thread sleeps through. Any that are overdue run before the next input.
    var deferredTicks = 0
    /// The number of ticks since the member started.
    var now: UInt64 = 0
    /// When each member was last heard from. `tick` is used to detect dead members, because ticks stop while this
    /// machine is stalled, so a local stall does not make peers look dead. `time` is used for error messages.
    var heard: [MemberID: (tick: UInt64, time: ContinuousClock.Instant)] = [:]
    /// Each member's latest status, and its time of arrival.
    var statuses: [MemberID: (status: PeerStatus, at: ContinuousClock.Instant)] = [:]
    /// The members whose process was seen to die, and that have not been heard from since.
    var lost: Set<MemberID> = []
    var rollCalls: [RollCall] = []
    var names: [MemberID: String] = [:]
    /// A scheduled early election. `after` is the term whose leader died, and `at` is the tick at which to campaign.
    var campaign: (after: Term, at: UInt64)?

    /// Whether the last write failed for lack of space. The member ignores messages until a write succeeds.
    var isDiskFull = false
    /// Whether this member has been the cluster's only member since its disk was last full. If so, its leadership is
    /// reported as uninterrupted even though Raft needs a new term, because no other member can have led in between.
    var keepsLeadership = false
    /// Whether the member is shutting down: it refuses new proposals and transfers leadership.
    var isLeaving = false
    /// The callers that wait for this member to stop leading, each with its deadline in ticks.
    var leavers: [(continuation: CheckedContinuation<Void, Never>, until: UInt64)] = []
    /// The reason why the member has stopped, which all later requests throw; nil while it runs.
    var end: WarrenError?
    var failed = false
    /// The continuation of `run()`, which waits for shutdown or a failure.
    var runner: CheckedContinuation<Void, any Error>?
    var leadershipReaders: [UInt64: AsyncStream<Leadership>.Continuation] = [:]
    var lastReader: UInt64 = 0

    /// Callbacks that `change` runs after it has released the lock, mostly to resume callers.
    var answers: [@Sendable () -> Void] = []

    /// Whether to apply the queued jobs on the current thread, which is faster than waking the apply thread.
    ///
    /// The jobs must be small and contain no membership change, which would wait for the disk. At most one proposal may
    /// be pending, so that no other work is delayed. A leader applies inline only for a local proposal: for a forwarded
    /// proposal, applying inline would delay the commit notice to the follower.
    var isBriefToApply: Bool {
      (node.isLeader ? proposals.count == 1 : proposals.count <= 1)
        && applies.allSatisfy { job in
          guard case .entries(let entries, _) = job else { return false }
          return entries.count <= 4 && entries.payloadSize <= 16 << 10 && entries.allSatisfy { $0.kind == .command }
        }
    }

    /// Whether a follower may delay applying until the next tick. When a commit arrives together with new entries, more
    /// commits will follow. Writing the new entries is then more urgent, and applying several commits at once is
    /// cheaper. A follower never delays if a local caller is waiting, or if its disk is full, which stops ticks.
    var mayApplyLater: Bool {
      now < applyAt && node.softState.role == .follower && !isDiskFull && proposals.isEmpty && reads.isEmpty
        && confirmedReads.isEmpty
        && isBriefToApply
    }

    /// Removes and returns the write jobs for one transaction. A job with a snapshot is returned alone; it never has
    /// entries. Other jobs are batched up to the next job with a snapshot.
    mutating func takeWrites() -> [WriteJob] {
      let count = writes.firstIndex { $0.snapshot != nil }.map { max($0, 1) } ?? writes.count
      defer { writes.removeFirst(count) }
      return Array(writes.prefix(count))
    }

    /// The sequence numbers of this session's proposals that are durable but not applied yet.
    var storedProposals: Set<UInt64> {
      let last = node.log.stable.lastIndex
      guard applied < last, let entries = node.log.slice((applied + 1)..<(last + 1)) else { return [] }
      return Set(entries.compactMap(\.envelope).filter { $0.session == session }.map(\.sequence))
    }

    /// Whether a proposal that is bound to `term` may still be appended: this member must be the leader in that term.
    func isCurrent(_ term: UInt64?) -> Bool {
      guard let term else { return true }
      return keepsLeadership ? term == leadership.term : node.isLeader && term == node.hardState.term
    }

    var isAlone: Bool { node.configuration.state == ConfigurationState(voters: [node.id]) }

    /// Whether the member needs ticks. A leader with no other members does not.
    var needsClock: Bool { !isAlone || !node.isLeader }

    /// Returns how many upcoming ticks would only advance counters. The tick thread can sleep through those ticks.
    func deferrableTicks(_ timing: RaftTiming) -> Int {
      let hasRequests = !proposals.isEmpty || !reads.isEmpty || !confirmedReads.isEmpty || !rollCalls.isEmpty
      let hasWork = isWriting || !applies.isEmpty || !notices.isEmpty || isLeaving || !leavers.isEmpty
      guard !hasRequests, !hasWork, end == nil, node.softState.leader != .none else { return 0 }
      // A follower defers ticks for at most half of its election timeout. After a machine stall, all deferred ticks run
      // at once. The other half leaves time to read the queued heartbeats before an election starts.
      let limit = node.isLeader ? timing.heartbeatTicks : timing.electionTicks / 2
      return max(limit - node.elapsedTicks - 1, 0)
    }

    /// Whether there is another voter that could take over leadership.
    var hasOtherVoters: Bool { node.configuration.voters.members.contains { $0 != node.id } }
  }
}

extension SnapshotOffer {
  var info: LogSnapshotInfo {
    LogSnapshotInfo(index: metadata.index, term: metadata.term, configuration: metadata.configuration, size: size)
  }
}

import ClusterModel
import Raft
import RaftStorage
import RaftTransport

extension RaftMember {
  /// What the log holds and this manager's callers wait for.
  struct Proposal {
    enum Content {
      case command([UInt8])
      case change(ConfigurationChange)
    }

    var content: Content
    /// The leadership in which alone it may be placed; nil for any.
    var term: UInt64?
    var continuation: CheckedContinuation<LogIndex, any Error>
    var bytes: Int
    /// In a leader's log, or on the way to it, as far as is known.
    var isPlaced = false
    var triedAt: UInt64
    var expiresAt: ContinuousClock.Instant
  }

  struct Read {
    var continuation: CheckedContinuation<LogIndex, any Error>
    var askedAt: UInt64
    var expiresAt: ContinuousClock.Instant
  }

  /// A question who is there, and when it was asked, in ticks.
  struct RollCall {
    var continuation: CheckedContinuation<Set<MemberID>, Never>
    var begunAt: UInt64
  }

  /// What is to be written together, and said once it is on the disk.
  struct WriteJob {
    /// Replaces the log before the rest is written.
    var snapshot: LogSnapshotInfo?
    var write: LogWrite
    var messages: [Message]
  }

  enum ApplyJob {
    case entries([Entry], then: [Message])
    /// The snapshot on the disk takes the place of the state.
    case restore(LogSnapshotInfo)
  }

  /// A snapshot that another member is sending.
  struct IncomingSnapshot {
    var offer: SnapshotOffer
    /// So many of its chunks, from the first on, are on the disk; nil before the disk was asked.
    var stored: Int?
    /// It was handed to the log and takes its place.
    var isTaken = false
  }

  struct State {
    var node: RawNode
    let session: UInt64
    var nextSequence: UInt64 = 1
    var proposals: [UInt64: Proposal] = [:]
    /// No proposal before it is waiting.
    var floor: UInt64 = 1
    var waitingBytes = 0
    /// Proposals that are to be handed to the leader.
    var unplaced: [UInt64] = []
    /// Reads that wait until a leadership is confirmed, by the number in their context; then until an index is applied.
    var reads: [UInt64: Read] = [:]
    var confirmedReads: [(index: LogIndex, read: Read)] = []
    /// When it is looked again whether requests have expired.
    var reviewAt: ContinuousClock.Instant?

    var writes: [WriteJob] = []
    var isWriting = false
    /// To be begun just after the state is let go.
    var isWriteDue = false
    /// When the write that is going on began.
    var writingSince: UInt64 = 0
    var applies: [ApplyJob] = []
    var isApplying = false
    /// The tick until which what is committed can wait for more.
    var applyAt: UInt64 = 0
    var applied: LogIndex
    /// As of `applied`.
    var configuration: ConfigurationState

    /// To the other members.
    var transport: (any RaftTransport)?
    /// To be handed to the transport before the state is let go.
    var outbox: [Message] = []
    var notices = CommitNotices()
    /// Speak for a term that is not on the disk yet.
    var held: [Message] = []

    var leadership = Leadership(term: 0, isLeader: false)
    var snapshots: SnapshotSchedule
    /// Which snapshots are being sent to whom; their chunks stay.
    var outgoing: [MemberID: LogIndex] = [:]
    var incoming: IncomingSnapshot?
    /// Who did not take the last snapshot, and is offered none until then.
    var refusals: [MemberID: (pause: Int, until: UInt64)] = [:]

    var isTicking = false
    /// Ticks since the start.
    var now: UInt64 = 0
    /// When others were last heard of: in ticks, since nobody is taken for gone for time that this machine did not
    /// have, and by the clock, for people who wait.
    var heard: [MemberID: (tick: UInt64, time: ContinuousClock.Instant)] = [:]
    /// The last that each has sent, and when it came.
    var statuses: [MemberID: (status: PeerStatus, at: ContinuousClock.Instant)] = [:]
    /// Whose process was gone and has not spoken since.
    var lost: Set<MemberID> = []
    var rollCalls: [RollCall] = []
    var names: [MemberID: String] = [:]
    /// The process of the leader of this term is gone: an election begins at this tick.
    var campaign: (after: Term, at: UInt64)?

    /// The disk had no room: nothing is written, and no message is taken, until it has.
    var isDiskFull = false
    /// Nothing new is taken, and leadership is handed over.
    var isLeaving = false
    /// Who waits until somebody else leads: the service of this member, and whatever else ends with the process.
    var leavers: [(continuation: CheckedContinuation<Void, Never>, until: UInt64)] = []
    /// Why nothing can be proposed any more.
    var end: WarrenError?
    var failed = false
    /// `run()`, waiting for the end.
    var runner: CheckedContinuation<Void, any Error>?
    var leadershipReaders: [UInt64: AsyncStream<Leadership>.Continuation] = [:]
    var lastReader: UInt64 = 0

    /// To be called once the state is free again.
    var answers: [@Sendable () -> Void] = []

    /// It takes less time to apply what waits than to wake a thread for it, and a single caller waits at most, so that
    /// nothing would go on meanwhile. Only commands: a change of members waits for the disk. At a leader the caller
    /// must be its own: the message that tells another member of the commit would wait for the thread that applies.
    var isBriefToApply: Bool {
      (node.isLeader ? proposals.count == 1 : proposals.count <= 1)
        && applies.allSatisfy { job in
          guard case .entries(let entries, _) = job else { return false }
          return entries.count <= 4 && entries.payloadSize <= 16 << 10 && entries.allSatisfy { $0.kind == .command }
        }
    }

    /// A follower that learned of a commit together with new entries has these to write first, for which a caller
    /// waits, and more will come: it applies all of that together at the next tick, which is less work. Not when
    /// somebody waits here. Ticks stand still while the disk is full.
    var mayApplyLater: Bool {
      now < applyAt && node.softState.role == .follower && !isDiskFull && proposals.isEmpty && reads.isEmpty
        && confirmedReads.isEmpty
        && isBriefToApply
    }

    /// Takes out what can be written in one transaction: all that waits, but a snapshot by itself. Its `Ready` has no
    /// entries.
    mutating func takeWrites() -> [WriteJob] {
      let count = writes.firstIndex { $0.snapshot != nil }.map { max($0, 1) } ?? writes.count
      defer { writes.removeFirst(count) }
      return Array(writes.prefix(count))
    }

    /// This run's proposals that are on the disk and not applied yet.
    var storedProposals: Set<UInt64> {
      let last = node.log.stable.lastIndex
      guard applied < last, let entries = node.log.slice((applied + 1)..<(last + 1)) else { return [] }
      return Set(entries.compactMap(\.envelope).filter { $0.session == session }.map(\.sequence))
    }

    /// Whether what was decided in that leadership, if any, may still be placed.
    func isCurrent(_ term: UInt64?) -> Bool { term == nil || node.isLeader && term == node.hardState.term }

    /// Nobody else takes part.
    var isAlone: Bool { node.configuration.state == ConfigurationState(voters: [node.id]) }

    /// Who leads alone waits for nobody.
    var needsClock: Bool { !isAlone || !node.isLeader }

    /// Whether some other voter could lead.
    var hasOtherVoters: Bool { node.configuration.voters.members.contains { $0 != node.id } }
  }
}

extension SnapshotOffer {
  var info: LogSnapshotInfo {
    LogSnapshotInfo(index: metadata.index, term: metadata.term, configuration: metadata.configuration, size: size)
  }
}

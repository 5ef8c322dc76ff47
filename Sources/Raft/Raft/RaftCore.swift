/// The Raft state machine. It takes ticks, messages and proposals, updates its state and queues messages. It has no
/// clock, disk or network (Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm"; Ongaro's thesis
/// for the extensions).
///
/// Safety rests on these rules:
/// - A member votes once in a term, and only for a candidate whose log is at least as up to date as its own.
/// - Votes and acknowledgements, including a member's own, count only once they are durable (`messagesAfterAppend`).
/// - A leader commits by counting replicas only for entries of its own term. Earlier entries commit with those.
/// - A membership change takes effect when it is applied, and only one may be pending at a time.
struct RaftCore: Sendable {
  let options: RaftOptions
  var term: Term = 0
  var vote = MemberID.none
  var role = Role.follower
  var leader = MemberID.none
  var log: RaftLog
  var tracker: ProgressTracker

  /// The target of the leadership transfer in progress; `.none` if there is none.
  var transferee = MemberID.none
  /// The highest index that may hold an unapplied membership change. New changes are refused until it is applied.
  var pendingChangeIndex: LogIndex = 0
  /// The size of the payloads that this leader has appended but not yet applied, in bytes. After a change of leader the
  /// value may be an underestimate, but never an overestimate.
  var uncommittedSize = 0

  var reads = ReadIndexQueue()
  /// ReadIndex requests that wait for the first commit of this leader's term.
  var earlyReads: [Message] = []
  var readStates: [ReadState] = []

  var electionElapsed = 0
  var heartbeatElapsed = 0
  /// The election timeout in ticks, randomized at each reset so that split votes are rare (Raft paper, 5.2).
  var electionTimeout = 0
  /// The number of elections that this member has started since it last knew a leader.
  var candidacies = 0
  var random: any RandomNumberGenerator & Sendable

  /// Messages that may be sent at once.
  var messages: [Message] = []
  /// Votes and acknowledgements, which may be sent only once all entries and hard state so far are durable.
  var messagesAfterAppend: [Message] = []

  init(
    options: RaftOptions, hardState: HardState, configuration: ConfigurationState, stable: StableLog, applied: LogIndex,
    random: any RandomNumberGenerator & Sendable
  ) throws(RaftError) {
    if let reason = options.contradiction { throw .invalidState(reason) }
    self.options = options
    self.random = random
    log = RaftLog(stable: stable, applyingLimit: options.maxApplyingSize)
    let inflights = Inflights(messageLimit: options.maxInflightMessages, byteLimit: options.maxInflightBytes)
    tracker = ProgressTracker(inflights: inflights)
    tracker.adopt(try ConfigurationChanger.restore(configuration, into: tracker, lastIndex: log.lastIndex))
    if !hardState.isEmpty {
      try log.recover(commit: hardState.commit, applied: applied)
      term = hardState.term
      vote = hardState.vote
    } else {
      try log.recover(commit: log.committed, applied: applied)
    }
    becomeFollower(term, leader: .none)
  }

  var id: MemberID { options.id }
  var hardState: HardState { HardState(term: term, vote: vote, commit: log.committed) }
  var softState: SoftState { SoftState(leader: leader, role: role) }

  /// Whether this member may campaign. It must be a voter, and must have no snapshot waiting to be stored.
  var isPromotable: Bool { tracker[id]?.isLearner == false && !log.hasPendingSnapshot }

  /// Shortens a candidate's election timeout; see `RaftOptions.candidateRetryTicks`.
  mutating func drawCandidateRetry() {
    guard let retry = options.candidateRetryTicks else { return }
    electionElapsed = 0
    drawElectionTimeout()
    electionTimeout = min(electionTimeout, Int.random(in: retry, using: &random) << min(candidacies - 1, 16))
  }

  mutating func drawElectionTimeout() {
    electionTimeout = options.electionTicks + Int.random(in: 0..<options.electionTicks, using: &random)
  }

  /// Queues a message, filling in the sender and, for most kinds, the current term.
  mutating func send(_ message: Message) {
    var message = message
    message.from = id
    switch message.kind {
    case .vote, .voteResponse, .preVote, .preVoteResponse: break  // the caller sets the term: see pre-vote
    case .propose, .readIndex: break  // forwarded requests carry no term
    default: message.term = term
    }
    switch message.kind {
    // These responses tell the peer that entries or a vote are stored, so they wait until that is true (Raft thesis,
    // 3.8). Rejections wait too, because they may also depend on state that is not on disk yet.
    case .appendResponse, .voteResponse, .preVoteResponse: messagesAfterAppend.append(message)
    default: messages.append(message)
    }
  }

  mutating func reset(_ term: Term) {
    if self.term != term {
      self.term = term
      vote = .none
    }
    leader = .none
    electionElapsed = 0
    heartbeatElapsed = 0
    drawElectionTimeout()
    transferee = .none
    tracker.resetVotes()
    let last = log.lastIndex
    for member in tracker.ids {
      guard let progress = tracker[member] else { continue }
      tracker[member] = tracker.fresh(match: member == id ? last : 0, next: last + 1, isLearner: progress.isLearner)
    }
    pendingChangeIndex = 0
    uncommittedSize = 0
    reads = ReadIndexQueue()
    earlyReads = []
  }

  mutating func becomeFollower(_ term: Term, leader: MemberID) {
    reset(term)
    self.leader = leader
    role = .follower
    if leader != .none { candidacies = 0 }
  }
}

// MARK: Time

extension RaftCore {
  mutating func tick() {
    if role == .leader { tickLeader() } else { tickElection() }
  }

  private mutating func tickElection() {
    electionElapsed += 1
    if isPromotable, electionElapsed >= electionTimeout {
      electionElapsed = 0
      campaign()
    }
  }

  private mutating func tickLeader() {
    heartbeatElapsed += 1
    electionElapsed += 1
    if electionElapsed >= options.electionTicks {
      electionElapsed = 0
      if options.checkQuorum { checkQuorum() }
      // Abort a leadership transfer that has not finished within an election timeout.
      if role == .leader { transferee = .none }
    }
    guard role == .leader, heartbeatElapsed >= options.heartbeatTicks else { return }
    heartbeatElapsed = 0
    broadcastHeartbeat()
  }

  /// Steps down if no quorum has responded since the last check, because another member may be the leader by now.
  private mutating func checkQuorum() {
    if !tracker.isQuorumActive { becomeFollower(term, leader: .none) }
    let id = id
    tracker.changeAll { if $0 != id { $1.recentActive = false } }
  }
}

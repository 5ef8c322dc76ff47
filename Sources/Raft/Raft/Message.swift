/// A Raft message. It comes from another member, or from this member's own storage or state machine. `kind` determines
/// which fields are used.
package struct Message: Hashable, Sendable {
  package enum Kind: UInt8, Sendable, CaseIterable {
    /// Entries for the leader to append; forwarded by followers.
    case propose = 1
    /// The Raft paper's AppendEntries.
    case append
    case appendResponse
    /// The Raft paper's RequestVote.
    case vote
    case voteResponse
    case preVote
    case preVoteResponse
    case heartbeat
    case heartbeatResponse
    /// The Raft paper's InstallSnapshot.
    case snapshot
    /// Asks the leader to hand leadership over to the sender; forwarded by followers.
    case transferLeader
    /// Tells the target of a leadership transfer to campaign at once.
    case timeoutNow
    case readIndex
    case readIndexResponse
    /// A local message from the storage, saying that the data handed to it is now durable.
    case storageAppendResponse
    /// A local message from the state machine, saying that the entries handed to it are now applied.
    case storageApplyResponse

    /// Whether the kind is internal to a member, and must never be accepted from another.
    package var isLocal: Bool { self == .storageAppendResponse || self == .storageApplyResponse }

    /// Whether the kind requires a term. Such a message with term 0 is malformed.
    var isOfTerm: Bool {
      switch self {
      case .propose, .readIndex, .storageAppendResponse, .storageApplyResponse: false
      default: true
      }
    }

    /// Whether the kind is a response. Responses are accepted only from members of the configuration.
    var isResponse: Bool {
      switch self {
      case .appendResponse, .voteResponse, .preVoteResponse, .heartbeatResponse, .readIndexResponse: true
      default: false
      }
    }
  }

  package var kind: Kind
  package var to: MemberID
  package var from: MemberID
  /// The message's term; 0 for forwarded proposals and reads, and for `storageApplyResponse`.
  package var term: Term
  /// Together with `index`, identifies a log entry. In an append, it is the entry before `entries`. In a vote request,
  /// it is the sender's last entry. In a rejected vote, it is the sender's last committed entry.
  package var logTerm: Term
  package var index: LogIndex
  package var entries: [Entry]
  package var commit: LogIndex
  package var snapshot: Snapshot?
  package var isRejection: Bool
  /// In a rejected append: the highest index at which the two logs may still match.
  package var rejectHint: LogIndex
  /// In a vote request: the election is part of a leadership transfer, so voters answer even if they have recently
  /// heard from the leader.
  package var isTransfer: Bool
  /// In a heartbeat and its response: the number of ReadIndex requests that the leader had received in this term when
  /// it sent the heartbeat. The response confirms all of those requests. 0 means none.
  package var readPosition: UInt64
  /// In a ReadIndex request and its response: an opaque value that matches the response to its request.
  package var context: [UInt8]

  package init(
    _ kind: Kind, to: MemberID = .none, from: MemberID = .none, term: Term = 0, logTerm: Term = 0, index: LogIndex = 0,
    entries: [Entry] = [],
    commit: LogIndex = 0, snapshot: Snapshot? = nil, isRejection: Bool = false, rejectHint: LogIndex = 0,
    isTransfer: Bool = false,
    readPosition: UInt64 = 0, context: [UInt8] = []
  ) {
    self.kind = kind
    self.to = to
    self.from = from
    self.term = term
    self.logTerm = logTerm
    self.index = index
    self.entries = entries
    self.commit = commit
    self.snapshot = snapshot
    self.isRejection = isRejection
    self.rejectHint = rejectHint
    self.isTransfer = isTransfer
    self.readPosition = readPosition
    self.context = context
  }

  /// Whether this message must not be sent until its term is on disk. That applies whenever the sender acts as a voter,
  /// candidate, leader or follower of the term. Otherwise the sender could crash, forget the term, and act in it again
  /// with a different log.
  package var isBoundToTerm: Bool {
    switch kind {
    case .propose, .readIndex, .preVote, .preVoteResponse: false
    default: true
    }
  }

  /// `logTerm` and `index` as one value.
  var position: LogPosition { LogPosition(term: logTerm, index: index) }
}

// Message dispatch: first by the message's term, then by this member's role.
extension RaftCore {
  mutating func step(_ message: Message) throws(RaftError) {
    learnCommit(message)
    if message.term > term {
      guard takeNewerTerm(message) else { return }
    } else if message.term < term, message.term != 0 {
      return answerOlderTerm(message)
    }
    switch message.kind {
    case .vote, .preVote: answerVote(message)
    case .storageAppendResponse: stored(message)
    case .storageApplyResponse:
      if let last = message.entries.last { applied(through: last.index, size: message.entries.totalSize) }
      uncommittedSize = max(0, uncommittedSize - message.entries.payloadSize)
    default:
      switch role {
      case .leader: try stepLeader(message)
      case .candidate, .preCandidate: try stepCandidate(message)
      case .follower: try stepFollower(message)
      }
    }
  }

  /// Handles a message from a higher term, usually by becoming a follower in it. Returns false if the message must be
  /// ignored.
  private mutating func takeNewerTerm(_ message: Message) -> Bool {
    switch message.kind {
    case .vote, .preVote:
      // Leader stickiness: a member that is cut off must not depose a leader that the others still hear (Raft thesis,
      // 4.2.3).
      let hearsLeader = options.checkQuorum && leader != .none && electionElapsed < options.electionTicks
      if hearsLeader && !message.isTransfer { return false }
      if message.kind == .vote { becomeFollower(message.term, leader: .none) }
    // A granted pre-vote carries the term of the future election, which has not begun yet.
    case .preVoteResponse where !message.isRejection: break
    case .append, .heartbeat, .snapshot: becomeFollower(message.term, leader: message.from)
    default: becomeFollower(message.term, leader: .none)
    }
    return true
  }

  private mutating func answerOlderTerm(_ message: Message) {
    switch message.kind {
    // The sender is the leader of an older term. With pre-vote or check-quorum, the other members ignore this member's
    // vote requests, so they would never learn its higher term and it could not rejoin. Respond with that term, which
    // makes the old leader step down.
    case .append, .heartbeat:
      if options.checkQuorum || options.preVote { send(Message(.appendResponse, to: message.from)) }
    // Reject rather than ignore the request, or a cluster in which only some members use pre-vote could deadlock.
    case .preVote: refuse(message)
    // Ignore the storage's acknowledgement of entries from an earlier term, because they may have been overwritten
    // since. Accept its acknowledgement of a snapshot, which holds committed state and is valid in any term.
    case .storageAppendResponse:
      if let snapshot = message.snapshot { stored(snapshot) }
    default: break
    }
  }

  private mutating func answerVote(_ message: Message) {
    let isPreVote = message.kind == .preVote
    let mayVote = vote == message.from || (vote == .none && leader == .none) || (isPreVote && message.term > term)
    // A learner votes too: the candidate may know of a promotion that the learner has not applied yet.
    guard mayVote, log.isUpToDate(message.position) else { return refuse(message) }
    // Respond with the request's term. The candidate would ignore a pre-vote response with this member's older term.
    send(Message(isPreVote ? .preVoteResponse : .voteResponse, to: message.from, term: message.term))
    if !isPreVote {
      electionElapsed = 0
      vote = message.from
    }
  }

  private mutating func refuse(_ request: Message) {
    let answer: Message.Kind = request.kind == .preVote ? .preVoteResponse : .voteResponse
    var refusal = Message(answer, to: request.from, term: term, isRejection: true)
    if options.refusalsTellCommit {
      refusal.index = log.committed
      refusal.logTerm = log.term(log.committed) ?? 0
    }
    send(refusal)
  }

  /// Advances the commit index from a rejected vote, which names the sender's last committed entry (see
  /// `RaftOptions.refusalsTellCommit`). In any term, a log that contains that entry is committed up to it.
  private mutating func learnCommit(_ message: Message) {
    guard message.isRejection, message.kind == .preVoteResponse || message.kind == .voteResponse, role != .leader else {
      return
    }
    guard log.commit(message.position) else { return }
    // If this committed a membership change, the set of voters is out of date, so abandon the election.
    if role != .follower, hasUnappliedChange { becomeFollower(term, leader: .none) }
  }

  private mutating func stored(_ message: Message) {
    if message.index != 0 { log.stable(through: message.position) }
    if let snapshot = message.snapshot { stored(snapshot) }
  }

  private mutating func stored(_ snapshot: Snapshot) {
    log.stableSnapshot(snapshot.metadata.index)
    applied(through: snapshot.metadata.index, size: 0)
  }

  private mutating func applied(through index: LogIndex, size: Int) {
    log.applied(through: index, size: size)
    guard role == .leader, tracker.configuration.autoLeave, log.applied >= pendingChangeIndex else { return }
    // Propose to end the joint configuration. If a leadership transfer is in progress, Raft drops the proposal.
    // Whichever member then leads proposes it again after applying its next entry.
    try? propose([Entry(kind: .configurationChange)])
  }
}

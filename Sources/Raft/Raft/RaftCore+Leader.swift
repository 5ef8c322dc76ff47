extension RaftCore {
  mutating func stepLeader(_ message: Message) throws(RaftError) {
    switch message.kind {
    case .propose: try propose(message.entries)
    case .readIndex: read(message)
    case .appendResponse: acknowledge(message)
    case .heartbeatResponse: heard(message)
    case .transferLeader: transfer(to: message.from)
    default: break
    }
  }

  /// Appends the entries to the leader's log and replicates them.
  /// - Throws: `.proposalDropped`; `.malformed` for a membership change that cannot be decoded.
  mutating func propose(_ proposed: [Entry]) throws(RaftError) {
    guard !proposed.isEmpty else { throw .malformed }
    guard tracker[id] != nil, transferee == .none else { throw .proposalDropped }
    var entries = proposed
    var pending = pendingChangeIndex
    for place in entries.indices where entries[place].kind != .command {
      let change = try ConfigurationChange(encoded: entries[place].data)
      if options.validatesConfigurationChanges, !mayChange(change, pending: pending) {
        // Replace the refused change with a no-op, so that the other entries of the batch keep their indexes.
        entries[place] = Entry()
      } else {
        pending = log.lastIndex + UInt64(place) + 1
      }
    }
    guard appendAsLeader(entries) else { throw .proposalDropped }
    pendingChangeIndex = pending
    broadcastAppend()
  }

  private func mayChange(_ change: ConfigurationChange, pending: LogIndex) -> Bool {
    if pending > log.applied { return false }
    // A change without steps ends a joint configuration. It is required while joint, and invalid at any other time.
    return tracker.configuration.isJoint == change.steps.isEmpty
  }

  /// Returns false, and appends nothing, if the entries would exceed `maxUncommittedSize`. Empty entries are always
  /// accepted.
  mutating func appendAsLeader(_ proposed: [Entry]) -> Bool {
    let size = proposed.payloadSize
    if uncommittedSize > 0, size > 0, uncommittedSize + size > options.maxUncommittedSize { return false }
    uncommittedSize += size
    var entries = proposed
    let last = log.lastIndex
    for place in entries.indices {
      entries[place].term = term
      entries[place].index = last + 1 + UInt64(place)
    }
    log.append(entries)
    // The leader sends itself an acknowledgement, so that its own copy counts only once it is on disk.
    send(Message(.appendResponse, to: id, index: log.lastIndex))
    return true
  }

  // MARK: Leadership transfer (Raft thesis, 3.10)

  mutating func transfer(to member: MemberID) {
    guard let progress = tracker[member], !progress.isLearner, transferee != member else { return }
    transferee = .none
    if member == id { return }
    // The transferee has one election timeout to take over.
    electionElapsed = 0
    transferee = member
    if progress.match == log.lastIndex {
      send(Message(.timeoutNow, to: member))
    } else {
      sendAppend(to: member)
    }
  }

  // MARK: ReadIndex: reads that bypass the log (Raft thesis, 6.4)

  private mutating func read(_ message: Message) {
    // Hold reads until an entry of this term is committed. Before that, this leader's commit index may be behind the
    // entries committed in earlier terms.
    guard log.term(log.committed) == term else { return earlyReads.append(message) }
    confirm(message)
  }

  private mutating func confirm(_ message: Message) {
    switch options.readOnly {
    // A single voter needs no confirmation: no other member can be the leader.
    case .safe where tracker.isSingleton: answer(read: message, at: log.committed)
    case .safe:
      reads.add(.init(from: message.from, context: message.context, index: log.committed))
      reads.acknowledge(id, position: reads.position)
      broadcastHeartbeat()
    case .lease: answer(read: message, at: log.committed)
    }
  }

  /// Starts confirming the reads that waited for the first commit of this term. Call it after the commit index rises.
  mutating func confirmEarlyReads() {
    guard !earlyReads.isEmpty, log.term(log.committed) == term else { return }
    let early = earlyReads
    earlyReads = []
    for message in early { confirm(message) }
  }

  private mutating func heard(_ message: Message) {
    guard let progress = tracker[message.from] else { return }
    _ = tracker.change(message.from) {
      $0.recentActive = true
      $0.isFlowPaused = false
    }
    // The follower is behind, or its position is unknown. An append may have been lost, so send another.
    if progress.match < log.lastIndex || progress.state == .probe { sendAppend(to: message.from) }
    guard options.readOnly == .safe, message.readPosition != 0 else { return }
    reads.acknowledge(message.from, position: message.readPosition)
    answerConfirmedReads()
  }

  /// Answers the reads that a quorum has confirmed. Call it after a heartbeat response or a change of voters.
  mutating func answerConfirmedReads() {
    for request in reads.advance(tracker.configuration.voters) {
      answer(read: Message(.readIndex, from: request.from, context: request.context), at: request.index)
    }
  }

  private mutating func answer(read message: Message, at index: LogIndex) {
    if message.from == .none || message.from == id {
      readStates.append(ReadState(index: index, context: message.context))
    } else {
      send(Message(.readIndexResponse, to: message.from, index: index, context: message.context))
    }
  }
}

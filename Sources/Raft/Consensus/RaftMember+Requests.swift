import ClusterModel
import Dispatch
package import Raft
import RaftStorage
import RaftTransport

// Proposals and linearizable reads. Both wait for a leader, are retried in case a message was lost, and expire after
// `RaftTiming.requestTime`.
extension RaftMember {
  package func propose(_ command: [UInt8], in term: UInt64?) async throws -> LogIndex {
    if command.count > maximumCommandSize {
      throw WarrenError(
        .invalidArgument,
        "This change is too large: \(command.count) bytes, at most \(maximumCommandSize). Split it into smaller ones.")
    }
    return try await propose(bytes: command.count, in: term) { .command($0.envelope(of: command, sequence: $1)) }
  }

  /// Proposes a membership change, and returns its index once it is applied here. Only the leader accepts changes, and
  /// only one at a time.
  /// - Throws: `.failedPrecondition` if another change is pending or this one is invalid; otherwise as `propose`.
  package func change(members change: ConfigurationChange) async throws -> LogIndex {
    try await propose(bytes: change.context.count) { state, sequence throws(WarrenError) in
      guard state.leadership.isLeader else {
        throw WarrenError(.unavailable, "This manager is not the leader: ask the leader to change the managers.")
      }
      if state.node.isChangingMembers {
        throw WarrenError(.failedPrecondition, "Another change of managers is not finished. Try again when it is.")
      }
      var change = change
      change.context = state.envelope(of: change.context, sequence: sequence)
      return .change(change)
    }
  }

  private func propose(
    bytes: Int, in term: UInt64? = nil, _ content: (inout State, UInt64) throws(WarrenError) -> Proposal.Content
  ) async throws -> LogIndex {
    let start = ContinuousClock.now
    do {
      let index = try await withCheckedThrowingContinuation { continuation in
        let refused: WarrenError? = change { state in
          do throws(WarrenError) {
            try check(state, bytes: bytes)
            if !state.isCurrent(term) { throw Self.isOutdated }
            let sequence = state.nextSequence
            let content = try content(&state, sequence)
            state.nextSequence += 1
            state.waitingBytes += bytes
            state.proposals[sequence] = Proposal(
              content: content, term: term, continuation: continuation, bytes: bytes, triedAt: state.now,
              expiresAt: now() + timing.requestTime)
            // With only one pending proposal there is nothing to batch, so pass it to Raft without the propose thread.
            if state.proposals.count == 1 {
              state.unplaced.append(sequence)
              placeWaiting(&state)
            } else {
              place(sequence, &state)
            }
            return nil
          } catch {
            return error
          }
        }
        if let refused { continuation.resume(throwing: refused) }
      }
      metrics.stored(in: ContinuousClock.now - start)
      return index
    } catch {
      metrics.failed(with: error)
      throw error
    }
  }

  private func check(_ state: State, bytes: Int) throws(WarrenError) {
    if let end = state.end { throw end }
    if state.isLeaving { throw Self.isLeaving }
    if state.isDiskFull, state.isAlone { throw storage.location.full }
    if state.proposals.count >= limits.waitingProposals || state.waitingBytes + bytes > limits.waitingBytes {
      throw WarrenError(
        .resourceExhausted,
        "Too many changes are waiting to be written to disk (\(state.proposals.count)). Nothing was stored; try again later."
      )
    }
  }

  private static let isOutdated = WarrenError(
    .unavailable, "This manager is no longer the leader; the new leader handles its pending changes.")

  static let isLeaving = WarrenError(.unavailable, "This manager is shutting down. Try again, or ask another manager.")

  /// Queues a proposal for the propose thread. All proposals queued before that thread runs go into one message.
  private func place(_ sequence: UInt64, _ state: inout State) {
    state.unplaced.append(sequence)
    if state.unplaced.count == 1 { proposeThread.async { self.change { self.placeWaiting(&$0) } } }
  }

  /// Passes the queued proposals to Raft, which appends them or forwards them to the leader. Without a leader they stay
  /// pending, and are retried later.
  private func placeWaiting(_ state: inout State) {
    var batch: [(sequence: UInt64, data: [UInt8])] = []
    var size = 0
    for sequence in state.unplaced {
      guard let proposal = state.proposals[sequence] else { continue }
      if !state.isCurrent(proposal.term) {
        settle(sequence, .failure(Self.isOutdated), &state)
        continue
      }
      state.proposals[sequence]?.triedAt = state.now
      switch proposal.content {
      case .command(let data):
        if size + data.count > limits.messageBytes, !batch.isEmpty {
          place(batch, &state)
          (batch, size) = ([], 0)
        }
        batch.append((sequence, data))
        size += data.count
      // Membership changes are not forwarded, because only the leader knows whether another one is pending.
      case .change(let change):
        guard state.node.isLeader, !state.node.isChangingMembers else { continue }
        state.proposals[sequence]?.isPlaced = (try? state.node.propose(change)) != nil
      }
    }
    state.unplaced = []
    if !batch.isEmpty { place(batch, &state) }
  }

  private func place(_ batch: [(sequence: UInt64, data: [UInt8])], _ state: inout State) {
    let isPlaced = (try? state.node.propose(batch.map(\.data))) != nil
    for (sequence, _) in batch { state.proposals[sequence]?.isPlaced = isPlaced }
  }

  package func readBarrier() async throws -> LogIndex {
    try await withCheckedThrowingContinuation { continuation in
      let refused: WarrenError? = change { state in
        if let end = state.end { return end }
        let number = state.nextSequence
        state.nextSequence += 1
        state.reads[number] = Read(
          continuation: continuation, askedAt: state.now, expiresAt: now() + timing.requestTime)
        ask(number, &state)
        return nil
      }
      if let refused { continuation.resume(throwing: refused) }
    }
  }

  /// Resends all pending proposals and reads once a leader is known, because a new leader may have none of them.
  func askAgain(_ state: inout State) {
    state.unplaced = state.proposals.keys.sorted()
    placeWaiting(&state)
    for number in state.reads.keys.sorted() { ask(number, &state) }
  }

  /// Resends requests that are unanswered after `requestRetryTicks`. A leader skips proposals that it has appended.
  func sendAgain(_ state: inout State) {
    let retry = UInt64(timing.requestRetryTicks)
    for (sequence, proposal) in state.proposals.sorted(by: { $0.key < $1.key })
    where state.now >= proposal.triedAt + retry && !(proposal.isPlaced && state.node.isLeader) {
      place(sequence, &state)
    }
    for (number, read) in state.reads.sorted(by: { $0.key < $1.key }) where state.now >= read.askedAt + retry {
      ask(number, &state)
    }
  }

  /// Fails the requests whose deadline has passed.
  func expireRequests(_ state: inout State) {
    let moment = now()
    if let due = state.reviewAt, moment < due { return }
    state.reviewAt = moment + Self.reviewPause
    for (sequence, proposal) in state.proposals.sorted(by: { $0.key < $1.key }) where moment >= proposal.expiresAt {
      settle(sequence, .failure(unknownOutcome(state, at: moment)), &state)
    }
    let reads = state.reads.filter { moment >= $0.value.expiresAt }
    for number in reads.keys { state.reads[number] = nil }
    let expired = reads.values + state.confirmedReads.map(\.read).filter { moment >= $0.expiresAt }
    state.confirmedReads.removeAll { moment >= $0.read.expiresAt }
    if expired.isEmpty { return }
    let error = unknownOutcome(state, at: moment)
    for read in expired { state.answers.append { read.continuation.resume(throwing: error) } }
  }

  private static let reviewPause = Duration.milliseconds(50)

  private func ask(_ number: UInt64, _ state: inout State) {
    state.reads[number]?.askedAt = state.now
    state.node.readIndex(context: State.readContext(number, session: state.session))
  }

  func settle(_ sequence: UInt64, _ result: Result<LogIndex, any Error>, _ state: inout State) {
    guard let proposal = state.proposals.removeValue(forKey: sequence) else { return }
    state.waitingBytes -= proposal.bytes
    state.answers.append { proposal.continuation.resume(with: result) }
  }

  private func unknownOutcome(_ state: State, at moment: ContinuousClock.Instant) -> WarrenError {
    if state.isDiskFull {
      return WarrenError(
        .unavailable,
        "The disk of this manager is full, so it takes no part: free some space in \(storage.location.directory), or ask another manager. "
          + "If this was a change, it may still happen.")
    }
    let voters = state.node.configuration.voters
    if voters.members.isEmpty {
      return WarrenError(
        .unavailable,
        "This manager has not heard from the others yet. Try again in a moment, or ask another one; its log says where they look for it."
      )
    }
    let missing = state.missing(at: moment)
    if let (witness, leader) = state.reportedLeaders(at: moment).filter({ missing.contains($0.value) }).min(by: {
      $0.key < $1.key
    }) {
      let (other, leading) = (state.names[witness] ?? "member \(witness)", state.names[leader] ?? "member \(leader)")
      return WarrenError(
        .unavailable,
        "This manager is cut off from the leader, \(leading), but \(other) reaches it: the cluster has its quorum. "
          + "Ask one of those two, and check the network between this manager and the leader. If this was a change, it may still happen."
      )
    }
    // Also check that a majority is reachable. A member that has missed ticks may still believe in a leader (possibly
    // itself) that has lost its quorum.
    if state.node.softState.leader == .none || voters.result(vote: { !missing.contains($0) }) != .won {
      let names = missing.map { state.names[$0] ?? "member \($0)" }.joined(separator: ", ")
      return WarrenError(
        .unavailable,
        "The managers have no leader: too few of \(voters.members.count) reach one another; "
          + (missing.isEmpty ? "an election is under way" : "unreachable: \(names)")
          + ". If this was a change, it may still happen. Bring them back; containers run on meanwhile. See: warren cluster info --stale"
      )
    }
    return WarrenError(
      .deadlineExceeded,
      "The managers did not answer in time. If this was a change, it may still happen: check before you retry.")
  }

  static let outcomeIsInSnapshot = WarrenError(
    .unavailable,
    "This manager was behind and took the state over from another one. The change was made or refused meanwhile: check before you retry."
  )
}

extension RaftMember.State {
  /// Returns the context bytes of a ReadIndex request. Read numbers start over after a restart, so the context includes
  /// the session ID. That keeps a late response to an old read from being matched to a new read.
  static func readContext(_ number: UInt64, session: UInt64) -> [UInt8] {
    session.littleEndianBytes + number.littleEndianBytes
  }

  mutating func envelope(of command: [UInt8], sequence: UInt64) -> [UInt8] {
    while floor < sequence, proposals[floor] == nil { floor += 1 }
    return ProposalEnvelope(session: session, sequence: sequence, floor: floor, command: command).bytes
  }
}

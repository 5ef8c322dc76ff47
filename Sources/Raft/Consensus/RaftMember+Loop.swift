import ClusterModel
import Dispatch
import Logging
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import RaftTransport

// The Ready loop. The `RawNode` is changed only under the state's lock, and its output is handed to the threads and the
// transport in the order in which it was produced.
extension RaftMember {
  /// Runs `body` under the state's lock, then processes Raft's output: sends messages, schedules writes and applies,
  /// and resumes waiting callers.
  func change<Result>(_ body: (inout State) throws -> Result) rethrows -> Result {
    let (result, answers, writes, appliesHere) = try state.withLockedValue { state in
      performDeferredTicks(&state)
      let result = try body(&state)
      carryOut(&state)
      resumeTicksIfBusy(&state)
      let applies = !state.applies.isEmpty && !state.isApplying && !state.mayApplyLater
      let appliesHere = applies && state.isBriefToApply
      if applies, !appliesHere { applyThread.async { self.applyBatch() } }
      if applies { state.isApplying = true }
      defer { (state.answers, state.isWriteDue) = ([], false) }
      return (result, state.answers, state.isWriteDue, appliesHere)
    }
    // Wake the write thread only after unlocking, because that thread takes the lock immediately.
    if writes { writeThread.async { self.writeBatch() } }
    for answer in answers { answer() }
    if appliesHere { applyBatch(ifBrief: true) }
    return result
  }

  /// Drains the node's `Ready`s, and queues or sends what they ask for.
  private func carryOut(_ state: inout State) {
    while state.end == nil, state.node.hasReady {
      let ready = state.node.ready()
      if let soft = ready.softState { follow(soft, &state) }
      for read in ready.readStates { confirm(read, &state) }
      deliver(ready.messages, &state)
      if ready.hasAppend { enqueue(ready, &state) }
      if ready.committedEntries.isEmpty { continue }
      state.applies.append(.entries(ready.committedEntries, then: ready.messagesAfterApply))
      state.applyAt = ready.entries.isEmpty ? state.now : state.now + 1
    }
    if !state.outbox.isEmpty {
      // Send under the lock, so that messages leave in the order in which the node produced them.
      if state.end == nil { state.transport?.send(state.outbox) }
      state.outbox = []
    }
    releaseReads(&state)
    updateLeadership(&state)
    if !state.rollCalls.isEmpty { state.concludeRollCalls(timing) }
  }

  private func follow(_ soft: SoftState, _ state: inout State) {
    metrics.follows(soft, term: state.node.hardState.term)
    logger.debug(
      "raft.role",
      metadata: ["role": "\(soft.role)", "leader": "\(soft.leader)", "term": "\(state.node.hardState.term)"])
    // A leader that is the only voter stops its tick timer. Restart the timer in case this member's role has changed.
    if !state.isTicking { state.answers.append { self.startTicking() } }
    if soft.leader == .none { return }
    state.campaign = nil
    askAgain(&state)
  }

  /// Passes messages addressed to this member to `RawNode.step`, and queues the others for sending. A message that
  /// depends on its term (`Message.isBoundToTerm`) is held until that term is on disk.
  func deliver(_ messages: [Message], _ state: inout State) {
    for message in messages {
      if message.to == state.node.id {
        try? state.node.step(message)
      } else if message.isBoundToTerm, message.term > storage.hardState.term {
        state.held.append(message)
      } else {
        state.notices.pass(message, to: &state.outbox)
      }
    }
  }

  private func enqueue(_ ready: Ready, _ state: inout State) {
    // Do not write if only the commit index changed. Raft can relearn that index, and the next write includes it.
    let hardState = ready.mustSync || ready.snapshot != nil ? state.node.hardState : nil
    if hardState == nil, ready.entries.isEmpty, state.writes.isEmpty, !state.isWriting {
      return deliver(ready.messagesAfterAppend, &state)
    }
    if ready.snapshot != nil { state.incoming?.isTaken = true }
    let snapshot = ready.snapshot.flatMap { _ in state.incoming?.offer.info }
    state.writes.append(
      WriteJob(
        snapshot: snapshot, write: LogWrite(hardState: hardState, entries: ready.entries),
        messages: ready.messagesAfterAppend))
    if !state.isWriting {
      state.isWriting = true
      state.writingSince = state.now
      state.isWriteDue = true
    }
  }

  private func confirm(_ read: ReadState, _ state: inout State) {
    var numbers = NumberReader(read.context[...])
    guard numbers.next() == state.session, let number = numbers.next(),
      let asked = state.reads.removeValue(forKey: number)
    else { return }
    state.confirmedReads.append((read.index, asked))
  }

  private func releaseReads(_ state: inout State) {
    let applied = state.applied
    if state.isDiskFull, state.isAlone {
      // Raft confirms reads only in a new term, which a member with a full disk cannot store. The only member of a
      // cluster can skip the confirmation, because no other member can have acknowledged a write.
      let committed = state.node.log.committed
      state.confirmedReads += state.reads.values.map { (committed, $0) }
      state.reads = [:]
    }
    let ready = state.confirmedReads.filter { $0.index <= applied }
    guard !ready.isEmpty else { return }
    state.confirmedReads.removeAll { $0.index <= applied }
    for (_, read) in ready { state.answers.append { read.continuation.resume(returning: applied) } }
  }

  /// Resumes the callers that wait for a leadership handover, and publishes leadership changes. A member is published
  /// as the leader only after applying an entry of its own term. By then it has applied all earlier committed entries.
  private func updateLeadership(_ state: inout State) {
    if !state.leavers.isEmpty {
      let now = state.node.isLeader && state.hasOtherVoters ? state.now : .max
      for leaver in state.leavers where now >= leaver.until { state.answers.append { leaver.continuation.resume() } }
      state.leavers.removeAll { now >= $0.until }
    }
    if state.keepsLeadership, !state.isAlone { state.keepsLeadership = false }
    if state.keepsLeadership, state.leadership.isLeader { return }
    let term = state.node.hardState.term
    let hasWon = state.node.isLeader && state.node.log.term(state.applied) == term
    // The only member of a cluster cannot store a new term if it starts on a full disk. It may still act as the leader,
    // because its log holds every entry that was ever committed.
    let leadsWithoutTerm = state.keepsLeadership && state.applied >= state.node.log.stable.lastIndex
    let leadership = Leadership(term: term, isLeader: hasWon || leadsWithoutTerm)
    guard leadership != state.leadership else { return }
    state.leadership = leadership
    let readers = state.leadershipReaders.values
    state.answers.append { for reader in readers { reader.yield(leadership) } }
  }
}

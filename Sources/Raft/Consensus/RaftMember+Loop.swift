import ClusterModel
import Dispatch
import Logging
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import RaftTransport

// The node is changed in one place at a time; what it asks for is handed to the threads and the transport in the order
// it asked.
extension RaftMember {
  /// Changes the state and sees to what follows from it.
  func change<Result>(_ body: (inout State) throws -> Result) rethrows -> Result {
    let (result, answers, writes, appliesHere) = try state.withLockedValue { state in
      let result = try body(&state)
      carryOut(&state)
      let applies = !state.applies.isEmpty && !state.isApplying && !state.mayApplyLater
      let appliesHere = applies && state.isBriefToApply
      if applies, !appliesHere { applyThread.async { self.applyBatch() } }
      if applies { state.isApplying = true }
      defer { (state.answers, state.isWriteDue) = ([], false) }
      return (result, state.answers, state.isWriteDue, appliesHere)
    }
    // Out here: the first that the thread does is to ask for the state.
    if writes { writeThread.async { self.writeBatch() } }
    for answer in answers { answer() }
    if appliesHere { applyBatch(ifBrief: true) }
    return result
  }

  /// Takes out what the node wants done and hands it on.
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
      // In here, so that messages leave in the order in which the node made them.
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
    // It may have led alone, and does not any more.
    if !state.isTicking { state.answers.append { self.startTicking() } }
    if soft.leader == .none { return }
    state.campaign = nil
    askAgain(&state)
  }

  /// To others at once, but for what speaks for a term that is not on the disk yet.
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
    // The commit index alone is not worth a write: it is learned again, and goes along with the next one.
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
      // It cannot begin a term to lead in, and need not: nobody else has acknowledged anything.
      let committed = state.node.log.committed
      state.confirmedReads += state.reads.values.map { (committed, $0) }
      state.reads = [:]
    }
    let ready = state.confirmedReads.filter { $0.index <= applied }
    guard !ready.isEmpty else { return }
    state.confirmedReads.removeAll { $0.index <= applied }
    state.answers += ready.map { ready in { ready.read.continuation.resume(returning: applied) } }
  }

  /// It leads once an entry of its own term is applied: what earlier leaders committed is known only then.
  private func updateLeadership(_ state: inout State) {
    if !state.leavers.isEmpty {
      let now = state.node.isLeader && state.hasOtherVoters ? state.now : .max
      state.answers += state.leavers.filter { now >= $0.until }.map { leaver in { leaver.continuation.resume() } }
      state.leavers.removeAll { now >= $0.until }
    }
    let term = state.node.hardState.term
    let leadership = Leadership(term: term, isLeader: state.node.isLeader && state.node.log.term(state.applied) == term)
    guard leadership != state.leadership else { return }
    state.leadership = leadership
    let readers = state.leadershipReaders.values
    state.answers.append { for reader in readers { reader.yield(leadership) } }
  }
}

import ClusterModel
import Dispatch
import Logging
import NIOConcurrencyHelpers
import Raft
import RaftStorage

// The write thread, and the handling of a full or failed disk.
extension RaftMember {
  /// Writes the queued jobs in one transaction, delivers the messages that waited for them, and schedules another batch
  /// if more were queued meanwhile.
  func writeBatch() {
    let (jobs, ended) = state.withLockedValue { state in
      state.writingSince = state.now
      return (state.takeWrites(), state.end != nil)
    }
    // After the member has stopped, the database may be closed and no caller waits for the write.
    if ended { return }
    let start = ContinuousClock.now
    do {
      try write(jobs)
    } catch let error as WarrenError where error.code == .resourceExhausted {
      return fallBack(error)
    } catch {
      return fail(error)
    }
    metrics.wrote(entries: jobs.reduce(0) { $0 + $1.write.entries.count }, in: ContinuousClock.now - start)
    let more = change { state in
      let durable = storage.hardState.term
      state.outbox += state.held.filter { $0.term <= durable }
      state.held.removeAll { $0.term <= durable }
      for job in jobs { wrote(job, &state) }
      state.isWriting = !state.writes.isEmpty
      if state.isDiskFull { foundRoom(&state) }
      return state.isWriting
    }
    do { try storage.checkpointIfNeeded() } catch { return fail(error) }
    // Requeue instead of looping, so that snapshot chunks can be written in between.
    if more { writeThread.async { self.writeBatch() } }
  }

  /// Writes all the jobs or, if the disk is full, none.
  private func write(_ jobs: [WriteJob]) throws {
    guard let job = jobs.first, let snapshot = job.snapshot else { return try storage.write(jobs.map(\.write)) }
    try storage.installSnapshot(snapshot, hardState: job.write.hardState ?? storage.hardState)
  }

  private func wrote(_ job: WriteJob, _ state: inout State) {
    state.node.changeStableLog {
      if let snapshot = job.snapshot { $0.restore(Snapshot(metadata: snapshot.metadata)) }
      $0.append(job.write.entries)
    }
    if let snapshot = job.snapshot {
      state.incoming = nil
      state.applies.append(.restore(snapshot))
    }
    deliver(job.messages, &state)
  }

  /// Handles a write that failed on a full disk. The `RawNode` is rebuilt from the durable state, as in a restart, and
  /// the member takes no part in Raft until there is space. A cluster's only member still serves reads and sessions.
  ///
  /// Proposals that were not stored fail if this is the only member. Otherwise they are resent to the next leader.
  /// Proposals that were stored complete as usual when they are applied.
  private func fallBack(_ error: WarrenError) {
    change { state in
      // Log once when the disk fills up, not at every retry.
      if !state.isDiskFull {
        logger.error(
          "log.write.refused", metadata: ["reason": "\(error)", "action": "store nothing until the disk has room"])
      }
      state.held = []
      state.isDiskFull = true
      state.keepsLeadership = state.isAlone
      state.incoming = nil
      // Transfer leadership: a follower that has the whole log can take over at once.
      if state.hasOtherVoters { handOver(&state) }
    }
    change { state in
      state.writes = []
      state.isWriting = false
      let old = state.node.log
      let snapshot = storage.snapshot
      // If a snapshot is stored but not yet restored into the state machine, use its configuration. Under the older
      // configuration, this member might be able to elect itself.
      let configuration = snapshot.index > state.applied ? snapshot.configuration : state.configuration
      // Entries that Raft has released for applying are committed and durable, so they normally count as applied. But
      // if a received snapshot was still waiting to be stored, `apply` skipped the entries that the snapshot covers.
      // The new node must release those entries again.
      let applied = old.firstIndex > old.stable.firstIndex ? max(state.applied, snapshot.index) : old.applying
      let node = try? Self.node(
        storage, stable: old.stable, applied: applied, configuration: configuration,
        upTo: max(state.applied, snapshot.index), timing: timing,
        limits: limits)
      if let node { state.node = node }
      let stored = state.isAlone ? state.storedProposals : []
      for sequence in state.proposals.keys where !stored.contains(sequence) {
        if state.isAlone {
          settle(sequence, .failure(error), &state)
        } else {
          state.proposals[sequence]?.isPlaced = false
        }
      }
    }
    writeThread.asyncAfter(deadline: .now() + Self.diskRetry) { [weak self] in self?.lookForRoom() }
  }

  /// Tries a write to check whether the disk has space again. For a cluster's only member, the test write is the new
  /// term that it stores when it campaigns.
  private func lookForRoom() {
    if isAlone {
      return change { state in
        guard state.isDiskFull else { return }
        // Expire requests here, because `tick` skips that when this is the only member.
        expireRequests(&state)
        state.node.campaign()
      }
    }
    do {
      try storage.write([LogWrite(hardState: storage.hardState)])
      change { foundRoom(&$0) }
    } catch {
      guard error.code == .resourceExhausted else { return fail(error) }
      writeThread.asyncAfter(deadline: .now() + Self.diskRetry) { [weak self] in self?.lookForRoom() }
    }
  }

  private func foundRoom(_ state: inout State) {
    logger.notice("log.disk.has-room-again", metadata: ["directory": "\(storage.location.directory)"])
    state.isDiskFull = false
  }

  static let diskRetry = DispatchTimeInterval.milliseconds(250)

  /// Stops the member after a fatal error, and makes `run()` throw so that the process exits. After a failed write or
  /// sync, the disk's content is unknown.
  func fail(_ cause: any Error) {
    let error =
      cause as? WarrenError ?? WarrenError(.internalError, "The log failed. Start warren again.", cause: cause)
    logger.critical("log.failed", metadata: ["reason": "\(error)"])
    end(with: error, failed: true)
  }

  /// Stops the member: fails all pending and future requests with `error`, and wakes `run()`.
  func end(with error: WarrenError, failed: Bool) {
    let ended = state.withLockedValue { state in
      defer {
        state.proposals = [:]
        state.reads = [:]
        state.confirmedReads = []
        state.runner = nil
        state.leavers = []
        state.rollCalls = []
        state.leadershipReaders = [:]
        if state.end == nil || failed { state.end = error }
        state.failed = state.failed || failed
      }
      return state
    }
    for proposal in ended.proposals.values { proposal.continuation.resume(throwing: error) }
    for read in ended.reads.values.map(\.continuation) + ended.confirmedReads.map(\.read.continuation) {
      read.resume(throwing: error)
    }
    for reader in ended.leadershipReaders.values { reader.finish() }
    for leaver in ended.leavers { leaver.continuation.resume() }
    for call in ended.rollCalls { call.continuation.resume(returning: []) }
    if failed { ended.runner?.resume(throwing: error) } else { ended.runner?.resume() }
  }
}

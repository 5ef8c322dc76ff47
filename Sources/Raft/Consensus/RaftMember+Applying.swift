import ClusterModel
import Dispatch
import Logging
import NIOConcurrencyHelpers
import Raft
import RaftStorage
import RaftTransport

// Applying committed entries and taking snapshots. This runs on the apply thread, except that a small batch is applied
// inline by the thread that saw it commit.
extension RaftMember {
  /// Applies the queued jobs, resumes their proposers, and schedules another batch if more jobs were queued meanwhile.
  /// - Parameter ifBrief: true if the caller is not the apply thread. The batch then moves to the apply thread unless
  ///   it is still small and has no membership change, which another thread may have just queued. Applying a membership
  ///   change waits for the write thread, and would deadlock if the caller is that thread.
  func applyBatch(ifBrief: Bool = false) {
    let jobs: [ApplyJob]? = state.withLockedValue { state in
      if ifBrief, !state.isBriefToApply {
        applyThread.async { self.applyBatch() }
        return nil
      }
      defer { state.applies = [] }
      return state.failed ? nil : state.applies
    }
    guard let jobs else { return }
    do {
      var entries: [Entry] = []
      var messages: [Message] = []
      for job in jobs {
        switch job {
        case .entries(let more, let then):
          entries += more
          messages += then
        case .restore(let snapshot):
          try apply(entries, then: messages)
          (entries, messages) = ([], [])
          try restore(snapshot)
        }
      }
      try apply(entries, then: messages)
    } catch {
      return fail(error)
    }
    // Start the snapshot while `isApplying` still excludes other threads, so that it matches the applied index.
    startSnapshotIfDue()
    let more = change { state in
      state.isApplying = !state.applies.isEmpty
      return state.isApplying
    }
    if more { applyThread.async { self.applyBatch() } }
  }

  private func apply(_ handedOut: [Entry], then messages: [Message]) throws {
    if handedOut.isEmpty { return }
    // Skip entries that a newly received snapshot covers. Raft has already switched to that snapshot's configuration.
    let covered = state.withLockedValue { max($0.applied, $0.node.log.firstIndex - 1) }
    let entries = handedOut.drop { $0.index <= covered }
    if let last = entries.last, entries.contains(where: { $0.kind != .command }) { try makeDurable(commit: last.index) }
    let applied = try machine.apply(entries)
    change { state in
      for change in applied.changes { take(change, &state) }
      for result in applied.results where result.session == state.session {
        switch result.outcome {
        case .accepted: settle(result.sequence, .success(result.index), &state)
        case .rejected(let error): settle(result.sequence, .failure(error), &state)
        }
      }
      if let last = entries.last {
        state.applied = last.index
        state.snapshots.wrote(entries: entries.count, bytes: entries.payloadSize)
        metrics.applied(last.index)
      }
      for message in messages { try? state.node.step(message) }
      // Tell the followers at once that a membership change has committed. If the leader died before they knew, they
      // would still use the old configuration, and might need the removed members for a quorum.
      if applied.isUrgent || !applied.changes.isEmpty { state.outbox += state.notices.release() }
    }
    // If the change left this member as the only one, campaign now instead of waiting for an election timeout.
    if !applied.changes.isEmpty, !startTicking() { change { $0.node.campaign() } }
  }

  /// Stores the commit index before a membership change takes effect. Otherwise, after a crash, this member could count
  /// quorums by the old configuration. Retries while the disk is full.
  private func makeDurable(commit: LogIndex) throws {
    while true {
      do {
        return try onWriteThread { storage in
          let hardState = storage.hardState
          if hardState.commit < commit {
            try storage.write([
              LogWrite(hardState: HardState(term: hardState.term, vote: hardState.vote, commit: commit))
            ])
          }
        }
      } catch let error as WarrenError where error.code == .resourceExhausted {
        logger.warning("raft.members.postponed", metadata: ["reason": "\(error)"])
        // Blocking this thread is harmless, because later entries have to wait for this entry anyway.
        _ = DispatchSemaphore(value: 0).wait(timeout: .now() + Self.diskRetry)
      }
    }
  }

  private func take(_ change: SessionStateMachine.MemberChange, _ state: inout State) {
    do throws(RaftError) {
      // If a newer snapshot has arrived, Raft already uses its configuration, so do not give Raft this change. Still
      // update `state.configuration`, which `fallBack` restores if the snapshot does not fit on the disk.
      let isCovered = change.index < state.node.log.firstIndex
      state.configuration =
        try isCovered ? state.configuration.followed(by: change.change) : state.node.apply(change.change)
      // Take a new snapshot, because a new member rejects any snapshot whose configuration omits that member.
      state.snapshots.force()
      let list = { (members: MemberSet) in members.map { "\($0)" }.joined(separator: ",") }
      logger.notice(
        "raft.members.changed",
        metadata: [
          "index": "\(change.index)", "members": "\(list(state.configuration.voters))",
          "learners": "\(list(state.configuration.learners))",
        ])
      if let proposal = change.proposal, proposal.session == state.session {
        settle(proposal.sequence, .success(change.index), &state)
      }
    } catch {
      guard let proposal = change.proposal, proposal.session == state.session else { return }
      settle(
        proposal.sequence, .failure(WarrenError(.failedPrecondition, "The managers cannot be changed: \(error).")),
        &state)
    }
  }

  private func restore(_ snapshot: LogSnapshotInfo) throws {
    guard let (info, data) = try storage.readSnapshot(), info.index >= snapshot.index else { return }
    try machine.restore(data, index: info.index)
    logger.notice("raft.snapshot.restored", metadata: ["index": "\(info.index)", "bytes": "\(data.count)"])
    change { state in
      state.applied = max(state.applied, info.index)
      state.configuration = info.configuration
      for sequence in state.proposals.keys where machine.isSettled(session: state.session, sequence: sequence) {
        settle(sequence, .failure(Self.outcomeIsInSnapshot), &state)
      }
    }
  }

  // MARK: Taking snapshots

  /// Starts a snapshot if one is due. The state is captured synchronously, so that it matches the applied index. The
  /// snapshot thread then encodes it, and the write thread stores the chunks between batches of log entries.
  private func startSnapshotIfDue() {
    let info: LogSnapshotInfo? = state.withLockedValue { state in
      // Drop a partly received snapshot once the applied index has reached its index. The leader will not resend it.
      if let incoming = state.incoming, !incoming.isTaken, incoming.offer.metadata.index <= state.applied {
        state.incoming = nil
      }
      guard state.end == nil, state.incoming == nil, state.applied > storage.snapshot.index,
        let term = state.node.log.term(state.applied),
        state.snapshots.begin()
      else { return nil }
      return LogSnapshotInfo(index: state.applied, term: term, configuration: state.configuration, size: 0)
    }
    guard let info else { return }
    let encode = machine.snapshot()
    snapshotThread.async { self.store(encode, as: info) }
  }

  private func store(_ encode: () throws -> [UInt8], as picture: LogSnapshotInfo) {
    do {
      let data = try encode()
      let info = LogSnapshotInfo(
        index: picture.index, term: picture.term, configuration: picture.configuration, size: data.count)
      for number in 0..<info.chunks {
        let chunk = Array(data[info.range(ofChunk: number)])
        try onWriteThread { try $0.writeSnapshotChunk(number, chunk, of: info) }
      }
      // A newer snapshot may have arrived from the leader meanwhile.
      let isNewest = try onWriteThread { storage in
        guard info.index > storage.snapshot.index else { return false }
        try storage.adoptSnapshot(info)
        return true
      }
      change { state in
        if isNewest { compact(behind: info, &state) }
        state.snapshots.finished(stored: data.count)
        // The next snapshot may already be due. Queue an empty job to check that, in case no further write comes.
        state.applies.append(.entries([], then: []))
      }
      removeStaleChunks()
      metrics.tookSnapshot()
      logger.info("log.compacted", metadata: ["index": "\(info.index)", "bytes": "\(data.count)"])
    } catch let error as WarrenError where error.code == .resourceExhausted || error.code == .cancelled {
      logger.warning("log.compaction.postponed", metadata: ["reason": "\(error)"])
      // Free the chunks already written, because the log needs the space.
      removeStaleChunks()
      state.withLockedValue { $0.snapshots.finished(stored: nil) }
    } catch {
      fail(error)
    }
  }

  /// Compacts the in-memory log after a snapshot, but keeps a tail of entries for followers that are slightly behind.
  private func compact(behind info: LogSnapshotInfo, _ state: inout State) {
    let trailing =
      state.isAlone
      ? 0 : state.outgoing.isEmpty ? limits.trailing(snapshot: info.size) : limits.trailingBytesWhileSending
    state.node.changeStableLog { log in
      log.snapshot = Snapshot(metadata: info.metadata)
      log.compact(through: log.index(ofLast: trailing, through: info.index))
    }
  }

  /// Deletes the chunks of all snapshots except the newest snapshot and those being sent or received.
  func removeStaleChunks() {
    do {
      var found = true
      while found {
        found = try onWriteThread { storage in
          let used = state.withLockedValue { state in
            state.outgoing.values + [state.incoming?.offer.metadata.index].compactMap { $0 }
          }
          return try storage.removeStaleChunk(keeping: Set(used))
        }
      }
    } catch let error as WarrenError where error.code == .resourceExhausted || error.code == .cancelled {
      // The remaining chunks are removed after the next snapshot.
    } catch {
      fail(error)
    }
  }

  func onWriteThread<Result>(_ body: (any MemberStorage) throws -> Result) throws -> Result {
    try writeThread.sync {
      if state.withLockedValue({ $0.end }) != nil { throw WarrenError(.cancelled, "The log is being closed.") }
      let result = try body(storage)
      try storage.checkpointIfNeeded()
      return result
    }
  }
}

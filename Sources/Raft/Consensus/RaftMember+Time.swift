import ClusterModel
import Dispatch
import Logging
import NIOConcurrencyHelpers
package import Raft
import RaftStorage

// Ticks and timeouts, leadership handover, and the early election after a leader's process has died.
extension RaftMember {
  /// Starts the tick thread if the member needs ticks. The first tick has a random delay, so that members do not all
  /// tick at the same moment. Returns false if this member is the only member of the cluster.
  @discardableResult
  func startTicking() -> Bool {
    let (starts, isAlone) = state.withLockedValue { state in
      let starts = state.needsClock && !state.isTicking
      if starts { state.isTicking = true }
      return (starts, state.isAlone)
    }
    if starts, let tick = timing.tick { keepTicking(each: tick) }
    return !isAlone
  }

  /// Runs the ticks on a thread that sleeps between them. A Dispatch timer is not used, because it would wake three
  /// threads per tick. While the member is idle, the thread sleeps through ticks that would do nothing.
  private func keepTicking(each tick: Duration) {
    state.withLockedValue { $0.tickDue = .now + tick * Double.random(in: 0..<1) }
    tickThread.async { [weak self, tickAlarm] in
      while let deadline = self?.tickIfDue(each: tick) { tickAlarm.sleep(for: deadline - .now) }
    }
  }

  /// - Returns: the time of the next call, or nil if the member needs no more ticks.
  private func tickIfDue(each length: Duration) -> ContinuousClock.Instant? {
    change { state in
      let moment = ContinuousClock.now
      guard moment >= state.tickDue else { return }
      tick(&state)
      // Drop the ticks that a busy machine missed. Running them all at once could trigger a needless election.
      state.tickDue = max(state.tickDue + length, moment + length / 2)
    }
    return state.withLockedValue { state in
      state.isTicking = state.end == nil && state.needsClock
      state.deferredTicks = state.isTicking ? state.deferrableTicks(timing) : 0
      return state.isTicking ? state.tickDue + length * state.deferredTicks : nil
    }
  }

  /// Runs the deferred ticks that are now overdue. Called before the member handles an input.
  func performDeferredTicks(_ state: inout State) {
    guard state.deferredTicks > 0, let length = timing.tick else { return }
    let moment = ContinuousClock.now
    while state.deferredTicks > 0, moment >= state.tickDue {
      state.deferredTicks -= 1
      state.tickDue += length
      tick(&state)
    }
  }

  /// Wakes the tick thread if it is sleeping through idle ticks and an input has just created work for a tick.
  func resumeTicksIfBusy(_ state: inout State) {
    guard state.deferredTicks > 0, state.deferredTicks > state.deferrableTicks(timing) else { return }
    state.deferredTicks = 0
    tickAlarm.signal()
  }

  package func tick() { change { tick(&$0) } }

  private func tick(_ state: inout State) {
    if state.end != nil { return }
    if state.isAlone {
      // The only member wins its election as soon as its vote is on disk, so do not tick (and time out) during that
      // write. Otherwise tick, to restart an election that a message from a former member interrupted.
      if !state.node.isLeader, !state.isWriting, !state.isDiskFull { state.node.tick() }
      return
    }
    expireRequests(&state)
    // With a full disk the member can neither vote nor lead, so it behaves as if it were down.
    if state.isDiskFull { return }
    state.now += 1
    state.outbox += state.notices.release()
    state.node.tick()
    // Tell Raft about failed snapshot transfers whose backoff has ended, unless a new transfer has started since.
    for (member, refusal) in state.refusals where refusal.until == state.now && state.outgoing[member] == nil {
      state.node.reportSnapshot(member, succeeded: false)
    }
    campaignIfDue(&state)
    if state.now.isMultiple(of: 5) { sendAgain(&state) }
    // Retry a snapshot that failed on a full disk, because a joining member may need it. Normally a write triggers the
    // retry, but an idle cluster has no writes.
    if state.snapshots.isPostponed, state.now.isMultiple(of: UInt64(timing.snapshotRetryTicks.upperBound)) {
      state.snapshots.force()
      state.applies.append(.entries([], then: []))
    }
    if state.isWriting, state.node.isLeader, state.now - state.writingSince >= UInt64(timing.stalledDiskTicks) {
      leaveStalledDisk(&state)
    }
    if state.isLeaving { handOver(&state) }
  }

  private func leaveStalledDisk(_ state: inout State) {
    guard state.node.transferee == .none else { return }
    logger.error(
      "raft.disk.stalled",
      metadata: [
        "directory": "\(storage.location.directory)", "ticks": "\(state.now - state.writingSince)",
        "action": "hand leadership over",
      ])
    handOver(&state)
  }

  /// Starts a leadership transfer to the voter with the highest match index, preferring recently active ones.
  func handOver(_ state: inout State) {
    let node = state.node
    guard node.isLeader, node.transferee == .none else { return }
    let heirs = node.progress.filter { $0.member != node.id && !$0.progress.isLearner }
    let heir = heirs.max {
      ($0.progress.recentActive ? 1 : 0, $0.progress.match) < ($1.progress.recentActive ? 1 : 0, $1.progress.match)
    }
    if let heir { state.node.transferLeadership(to: heir.member) }
  }

  /// Handles the death of a member's process. If that member was the leader, this member campaigns after a short random
  /// delay instead of an election timeout. That is safe, because Raft's safety does not depend on timing, and the
  /// election still needs a majority of voters that no longer hear from the leader.
  package func lost(_ member: MemberID) {
    change { state in
      state.node.reportUnreachable(member)
      state.lost.insert(member)
      guard state.node.softState.leader == member, state.end == nil else { return }
      logger.notice("raft.leader.lost", metadata: ["leader": "\(member)", "term": "\(state.node.hardState.term)"])
      state.node.forgetLeader()
      state.campaign = (state.node.hardState.term, state.now + UInt64.random(in: 0...UInt64(timing.hintJitterTicks)))
    }
  }

  private func campaignIfDue(_ state: inout State) {
    guard let campaign = state.campaign, state.now >= campaign.at else { return }
    state.campaign = nil
    // Do not campaign if this member has voted for another candidate, which is probably about to win. A campaign would
    // raise the term and depose the winner, yet fail because the winner's log is longer. The cluster would then have no
    // leader for an election timeout.
    let hasVoted = state.node.hardState.term > campaign.after && state.node.hardState.vote != .none
    if state.node.softState.leader == .none, !hasVoted { state.node.campaign() }
  }
}

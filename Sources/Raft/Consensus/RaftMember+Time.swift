import ClusterModel
import Dispatch
import Glibc
import Logging
import NIOConcurrencyHelpers
package import Raft
import RaftStorage

// What happens because time passes, or because a connection says that waiting is in vain.
extension RaftMember {
  /// Moves the clock while it is needed. With a random phase, so that members do not tick together. False when the
  /// member is alone.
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

  /// The thread sleeps in between: a timer of Dispatch wakes three threads for each tick.
  private func keepTicking(each tick: Duration) {
    tickThread.async { [weak self] in
      var time = ContinuousClock.now + tick * Double.random(in: 0..<1)
      repeat {
        while case let rest = time - .now, rest > .zero { usleep(useconds_t(rest.nanoseconds / 1000 + 1)) }
        self?.tick()
        // Ticks that a busy machine missed are not made up for: time that nobody had is no reason for an election.
        time = max(time + tick, .now)
      } while self?.goesOnTicking() == true
    }
  }

  private func goesOnTicking() -> Bool {
    state.withLockedValue { state in
      state.isTicking = state.end == nil && state.needsClock
      return state.isTicking
    }
  }

  package func tick() {
    change { state in
      if state.end != nil { return }
      if state.isAlone {
        // It is elected once its vote is written, however long that takes, unless a word from a former member comes
        // between.
        if !state.node.isLeader, !state.isWriting, !state.isDiskFull { state.node.tick() }
        return
      }
      expireRequests(&state)
      // With a full disk it can neither vote nor lead: as if it were away.
      if state.isDiskFull { return }
      state.now += 1
      state.outbox += state.notices.release()
      state.node.tick()
      // Unless another leadership has begun to send it one meanwhile.
      for (member, refusal) in state.refusals where refusal.until == state.now && state.outgoing[member] == nil {
        state.node.reportSnapshot(member, succeeded: false)
      }
      campaignIfDue(&state)
      if state.now.isMultiple(of: 5) { sendAgain(&state) }
      // Whoever joins may need the snapshot that found no room, and a quiet cluster writes nothing after which it would
      // be taken again.
      if state.snapshots.isPostponed, state.now.isMultiple(of: UInt64(timing.snapshotRetryTicks.upperBound)) {
        state.snapshots.force()
        state.applies.append(.entries([], then: []))
      }
      if state.isWriting, state.node.isLeader, state.now - state.writingSince >= UInt64(timing.stalledDiskTicks) {
        leaveStalledDisk(&state)
      }
      if state.isLeaving { handOver(&state) }
    }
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

  /// To the voter that has the most of the log, of those that were heard of lately.
  func handOver(_ state: inout State) {
    let node = state.node
    guard node.isLeader, node.transferee == .none else { return }
    let heirs = node.progress.filter { $0.member != node.id && !$0.progress.isLearner }
    let heir = heirs.max {
      ($0.progress.recentActive ? 1 : 0, $0.progress.match) < ($1.progress.recentActive ? 1 : 0, $1.progress.match)
    }
    if let heir { state.node.transferLeadership(to: heir.member) }
  }

  /// The leader's process is gone: there is no use in waiting until it has been silent for an election timeout. Safe,
  /// because safety never rests on time, and an election still needs a majority that has lost the leader, too.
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
    // Who got its vote meanwhile is about to lead. A higher term would unseat that one, whose log is the longer one by
    // then: nobody would lead for an election timeout.
    let hasVoted = state.node.hardState.term > campaign.after && state.node.hardState.vote != .none
    if state.node.softState.leader == .none, !hasVoted { state.node.campaign() }
  }
}

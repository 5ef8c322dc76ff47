package import ClusterModel
import NIOConcurrencyHelpers
package import Raft
import RaftTransport

/// The status of the Raft group, as one member sees it.
package struct RaftOverview: Sendable {
  package var own: MemberID
  /// The current leader; `.none` if this member knows of none.
  package var leader: MemberID
  package var isLeader: Bool
  package var term: Term
  package var configuration: ConfigurationState
  package var isChangingMembers: Bool
  package var commit: LogIndex
  /// Each member's match index. It is empty unless this member is the leader.
  package var matches: [MemberID: LogIndex]
  /// The time since each member was last heard from. Members not heard from since this process started are absent.
  package var silence: [MemberID: Duration]
  /// The members whose process was seen to die, and that have not been heard from since.
  package var lost: Set<MemberID> = []
  /// The estimated time on each other member's clock, from its latest `PeerStatus`.
  package var clocks: [MemberID: Timestamp] = [:]
  /// The leader that each other member named in a recent `PeerStatus`.
  package var reportedLeaders: [MemberID: MemberID] = [:]
  /// Whether this member's last write failed for lack of space.
  package var isDiskFull = false

  /// The overview of a cluster with a single manager.
  package static var alone: RaftOverview {
    RaftOverview(
      own: 1, leader: 1, isLeader: true, term: 1, configuration: ConfigurationState(voters: [1]),
      isChangingMembers: false, commit: 0, matches: [:],
      silence: [:])
  }

  /// How long a member must be silent to count as inactive.
  package static let patience = Duration.seconds(3)

  package func isActive(_ member: MemberID) -> Bool {
    member == own || !lost.contains(member) && silence[member].map { $0 <= Self.patience } ?? false
  }

  /// Returns the number of committed entries that the member is not known to have.
  package func lag(of member: MemberID) -> UInt64 { member == own ? 0 : commit - min(commit, matches[member] ?? 0) }
}

extension RaftMember {
  package var overview: RaftOverview {
    state.withLockedValue { state in
      let node = state.node
      let tick = timing.tick ?? .milliseconds(10)
      var matches: [MemberID: LogIndex] = [:]
      if node.isLeader { for (member, progress) in node.progress { matches[member] = progress.match } }
      var overview = RaftOverview(
        own: node.id, leader: node.softState.leader, isLeader: state.leadership.isLeader, term: node.hardState.term,
        configuration: node.configuration.state, isChangingMembers: node.isChangingMembers, commit: node.log.committed,
        matches: matches,
        silence: state.heard.mapValues { tick * Int(state.now - $0.tick) })
      if state.keepsLeadership { overview.leader = node.id }
      overview.isDiskFull = state.isDiskFull
      overview.lost = state.lost
      let moment = now()
      overview.clocks = state.statuses.mapValues { $0.status.time + (moment - $0.at) }
      overview.reportedLeaders = state.reportedLeaders(at: moment)
      // A follower gets Raft messages only from the leader, so use status reports to tell which peers are alive.
      if !node.isLeader { overview.silence.merge(state.statuses.mapValues { moment - $0.at }, uniquingKeysWith: min) }
      return overview
    }
  }

  /// Returns the overview after checking which voters are alive now. A voter that does not answer a new heartbeat
  /// within `rollCallTicks` is marked as lost. Use this before an action that could break the quorum, because
  /// `overview` still shows a machine as active just after it has lost power.
  package func rollCall() async -> RaftOverview {
    let absent: Set<MemberID> = await withCheckedContinuation { continuation in
      change { state in
        guard state.end == nil, state.node.isLeader, !state.isAlone else {
          return state.answers.append { continuation.resume(returning: []) }
        }
        state.rollCalls.append(RollCall(continuation: continuation, begunAt: state.now))
      }
    }
    var overview = overview
    overview.lost.formUnion(absent)
    return overview
  }

  /// Waits until this member has no leader and a read has failed, then throws the read's error, which names the
  /// unreachable managers. It never returns. `leadershipChanges` cannot detect this case, because the term does not
  /// change without a majority.
  /// - Parameter interval: the time between two checks of the local state.
  package func leaderless(lookingEach interval: Duration = .milliseconds(500)) async throws -> any Error {
    // A member with a full disk ignores messages, so it knows of no leader even if the others have one.
    var isLeaderless: Bool { state.withLockedValue { !$0.isDiskFull && $0.node.softState.leader == .none } }
    while true {
      // Poll, because this is the only code that would need an event for losing the leader within a term. The interval
      // affects only how soon a blocked caller gets its error.
      try await Task.sleep(for: interval)
      if !isLeaderless { continue }
      do { _ = try await readBarrier() } catch {
        if isLeaderless { throw error }
      }
    }
  }

  package var isAlone: Bool { state.withLockedValue { $0.isAlone } }

  /// Sets the members' names, for error messages.
  package func setNames(_ names: [MemberID: String]) { state.withLockedValue { $0.names = names } }

  /// Transfers leadership to the best other voter, if there is one. Returns once this member has stepped down, or after
  /// `handOverTicks`.
  package func handLeadershipOver() async {
    change { handOver(&$0) }
    await leave()
  }

  /// Starts a leadership transfer to `member`, without waiting for the result.
  package func handLeadershipOver(to member: MemberID) { change { $0.node.transferLeadership(to: member) } }
}

extension RaftMember.State {
  mutating func concludeRollCalls(_ timing: RaftTiming) {
    rollCalls.removeAll { call in
      // Count only messages that arrived at least one heartbeat interval after the roll call began. An earlier message
      // may have been in flight when its sender died.
      let absent = node.configuration.voters.members.filter { id in
        id != node.id && (heard[id].map { $0.tick < call.begunAt + UInt64(timing.heartbeatTicks) } ?? true)
      }
      guard absent.isEmpty || now >= call.begunAt + UInt64(timing.rollCallTicks) || !node.isLeader || isDiskFull else {
        return false
      }
      answers.append { call.continuation.resume(returning: Set(absent)) }
      return true
    }
  }

  /// Returns the voters that have not been heard from recently, for error messages.
  func missing(at moment: ContinuousClock.Instant) -> [MemberID] {
    node.configuration.voters.members.filter { id in
      id != node.id
        && [heard[id]?.time, statuses[id]?.at].allSatisfy { $0.map { moment - $0 > RaftOverview.patience } ?? true }
    }
  }

  func reportedLeaders(at moment: ContinuousClock.Instant) -> [MemberID: MemberID] {
    statuses.filter { moment - $0.value.at <= RaftOverview.patience && $0.value.status.leader != .none }.mapValues(
      \.status.leader)
  }
}

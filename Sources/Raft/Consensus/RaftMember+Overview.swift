package import ClusterModel
import NIOConcurrencyHelpers
package import Raft
import RaftTransport

/// The group as one member sees it.
package struct RaftOverview: Sendable {
  package var own: MemberID
  /// `.none` when it knows of no leader.
  package var leader: MemberID
  package var isLeader: Bool
  package var term: Term
  package var configuration: ConfigurationState
  package var isChangingMembers: Bool
  package var commit: LogIndex
  /// How far the others' logs are known to agree with the leader's; empty elsewhere.
  package var matches: [MemberID: LogIndex]
  /// How long ago each was last heard of, since this process began.
  package var silence: [MemberID: Duration]
  /// Whose process has ended, and who was not heard of since.
  package var lost: Set<MemberID> = []
  /// What the others' clocks show now, judging by their last status.
  package var clocks: [MemberID: Timestamp] = [:]
  /// The leaders that others have recently said they follow.
  package var reportedLeaders: [MemberID: MemberID] = [:]

  /// A cluster of one.
  package static var alone: RaftOverview {
    RaftOverview(
      own: 1, leader: 1, isLeader: true, term: 1, configuration: ConfigurationState(voters: [1]),
      isChangingMembers: false, commit: 0, matches: [:],
      silence: [:])
  }

  /// A member that was not heard of for longer counts as away.
  package static let patience = Duration.seconds(3)

  package func isActive(_ member: MemberID) -> Bool {
    member == own || !lost.contains(member) && silence[member].map { $0 <= Self.patience } ?? false
  }

  /// Entries that the leader has and the member is not known to have.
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
      overview.lost = state.lost
      let moment = now()
      overview.clocks = state.statuses.mapValues { $0.status.time + (moment - $0.at) }
      overview.reportedLeaders = state.reportedLeaders(at: moment)
      // A follower gets Raft's messages from the leader only.
      if !node.isLeader { overview.silence.merge(state.statuses.mapValues { moment - $0.at }, uniquingKeysWith: min) }
      return overview
    }
  }

  /// The same once each of the other voters has answered a heartbeat of after this call, or had the time to: who has
  /// not is lost. For what must not cost the quorum; a machine without power is silent no longer than usual at first.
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

  /// Waits until there is no leader, and no other one comes: without a majority no term begins that `leadershipChanges`
  /// would tell of.
  /// - Parameter interval: between two looks into the own memory.
  /// - Returns: never. It throws what a read throws then, which names who is missing.
  package func leaderless(lookingEach interval: Duration = .milliseconds(500)) async throws -> any Error {
    // With a full disk it hears of no leader, though the others may have one.
    var isLeaderless: Bool { state.withLockedValue { !$0.isDiskFull && $0.node.softState.leader == .none } }
    while true {
      // Looked at instead of waited for: a leader that is lost within a term is no news to anybody else, and this only
      // bounds how long a call hangs.
      try await Task.sleep(for: interval)
      if !isLeaderless { continue }
      do { _ = try await readBarrier() } catch {
        if isLeaderless { throw error }
      }
    }
  }

  /// Nobody else takes part.
  package var isAlone: Bool { state.withLockedValue { $0.isAlone } }

  /// How the members are called, for people.
  package func setNames(_ names: [MemberID: String]) { state.withLockedValue { $0.names = names } }

  /// Lets another member lead, if there is one that can, and returns when it does or cannot in time.
  package func handLeadershipOver() async {
    change { handOver(&$0) }
    await leave()
  }

  /// Lets a certain member lead, if it can.
  package func handLeadershipOver(to member: MemberID) { change { $0.node.transferLeadership(to: member) } }
}

extension RaftMember.State {
  mutating func concludeRollCalls(_ timing: RaftTiming) {
    rollCalls.removeAll { call in
      // What came earlier may have been on its way when its sender went.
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

  /// Voters that were not heard of lately, for people.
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

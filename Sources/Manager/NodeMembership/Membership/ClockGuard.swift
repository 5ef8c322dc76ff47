package import ClusterModel
import ClusterSecurity
package import Consensus
package import Logging
package import Raft
import ServiceLifecycle

/// Gives up the leadership while this manager's clock differs greatly from the majority's clocks, because the leader
/// uses its own clock to check every worker's certificate.
package struct ClockGuard: Service {
  private let log: RaftMember
  private let now: @Sendable () -> Timestamp
  private let logger: Logger

  package init(log: RaftMember, now: @escaping @Sendable () -> Timestamp, logger: Logger) {
    self.log = log
    self.now = now
    self.logger = logger
  }

  package func run() async throws {
    await cancelWhenGracefulShutdown {
      var wasWrong = false
      // Poll, because no event reports that a clock was set.
      while (try? await ContinuousClock().tick(every: .seconds(1))) != nil {
        let overview = log.overview
        let problem = overview.clockProblem(of: overview.own, now: now())
        if let problem, !wasWrong { logger.error("clock.wrong", metadata: ["reason": "\(problem)"]) }
        if problem == nil, wasWrong { logger.notice("clock.right-again") }
        wasWrong = problem != nil
        if wasWrong, overview.isLeader { await log.handLeadershipOver() }
      }
    }
  }
}

extension RaftOverview {
  /// Returns a message if the member's clock is wrong. That is the case if a majority of the voters are all ahead of
  /// it, or all behind it, by more than certificate validation tolerates.
  /// - Parameter now: the time on this manager's clock.
  package func clockProblem(of member: MemberID, now: Timestamp) -> String? {
    let times = clocks.merging([own: now]) { $1 }
    guard let time = times[member] else { return nil }
    let far = configuration.voters.compactMap { times[$0] }.sorted().map { ClockDifference(there: time, here: $0) }
      .filter { !$0.isBearable }
    let sides = [far.filter { $0.lead > .zero }, far.filter { $0.lead < .zero }]
    guard let majority = sides.first(where: { $0.count > configuration.voters.count / 2 }) else { return nil }
    let (wrong, right) = majority[majority.count / 2].times
    return "its clock shows \(wrong), but that of most managers \(right); correct it"
  }

  /// - Throws: `unavailable` while this manager's clock is wrong.
  package func requireCorrectClock(now: Timestamp) throws(WarrenError) {
    guard let problem = clockProblem(of: own, now: now) else { return }
    throw WarrenError(
      .unavailable, "this manager neither checks nor signs certificates; \(problem), or ask another manager")
  }
}

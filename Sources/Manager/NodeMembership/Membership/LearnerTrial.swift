import Consensus
import Raft

/// Decides which learners may become voters. A learner must be reachable and up to date in enough consecutive checks,
/// because an unstable or lagging voter would cost the cluster its quorum at the next failure. This type does no I/O:
/// the leader calls `look` at a fixed interval.
struct LearnerTrial {
  /// A learner that lags by at most this many entries counts as up to date.
  static let smallLag: UInt64 = 250
  static let length = Duration.seconds(2)

  private let looks: Int
  /// The number of consecutive checks that each learner has passed.
  private var well: [MemberID: Int] = [:]

  /// - Parameter interval: the time between two calls of `look`.
  init(interval: Duration) { looks = Int((Self.length / interval).rounded(.up)) + 1 }

  /// - Returns: the learners that have passed enough consecutive checks.
  mutating func look(_ overview: RaftOverview) -> MemberSet {
    var now: [MemberID: Int] = [:]
    for learner in overview.configuration.learners where isWell(learner, overview) {
      now[learner] = well[learner, default: 0] + 1
    }
    well = now
    return MemberSet(now.filter { $0.value >= looks }.keys)
  }

  private func isWell(_ learner: MemberID, _ overview: RaftOverview) -> Bool {
    overview.isLeader && overview.isActive(learner) && (overview.matches[learner] ?? 0) > 0
      && overview.lag(of: learner) <= Self.smallLag
  }
}

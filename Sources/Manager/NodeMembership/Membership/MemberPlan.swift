import ClusterModel
import Consensus
import Raft

/// Chooses the next membership change that brings the Raft members closer to the managers in the store. Each step
/// depends only on the current state, so a crash or a leader change between steps does no harm.
///
/// A new manager starts as a learner, which does not count towards the quorum. It becomes a voter once it has passed
/// its `LearnerTrial`.
struct MemberPlan {
  enum Step: Equatable {
    case change(ConfigurationChange)
    /// The leader itself is to be removed, so another member has to lead first.
    case handOver(to: MemberID)
  }

  /// The member IDs of the store's managers.
  var wanted: MemberSet
  /// The members to remove even if the cluster then loses its quorum.
  var forced: MemberSet = []
  /// The learners that have passed their trial, and may become voters.
  var proven: MemberSet = []
  var overview: RaftOverview
  /// How long this manager has been the leader. A member is never counted as absent for longer than this.
  var leading = Duration.zero

  /// A voter that has been absent for this long is demoted to a learner, provided that the demotion lets the cluster
  /// tolerate more failures.
  static let autopilotPatience = Duration.seconds(300)

  private var voters: MemberSet { overview.configuration.voters }

  /// The next step; nil if there is nothing to do, or nothing that can be done now.
  var next: Step? {
    guard overview.isLeader, !overview.isChangingMembers, !wanted.isEmpty else { return nil }
    return removal ?? addition ?? promotion ?? seat
  }

  private var removal: Step? {
    let surplus = voters.union(overview.configuration.learners).filter { !wanted.contains($0) }
    for member in surplus where member != overview.own {
      if !voters.contains(member) || forced.contains(member) || keepsQuorum(without: member) {
        return .change(ConfigurationChange([.init(.remove, member)]))
      }
    }
    guard surplus.contains(overview.own) else { return nil }
    let heirs = voters.filter { $0 != overview.own && overview.isActive($0) }
    return heirs.min { overview.lag(of: $0) < overview.lag(of: $1) }.map { .handOver(to: $0) }
  }

  private var addition: Step? {
    let known = voters.union(overview.configuration.learners)
    return wanted.first { !known.contains($0) }.map { .change(ConfigurationChange([.init(.addLearner, $0)])) }
  }

  private var promotion: Step? {
    overview.configuration.learners.first { proven.contains($0) }.map {
      .change(ConfigurationChange([.init(.addVoter, $0)]))
    }
  }

  private var seat: Step? {
    let dead = voters.first { overview.absence(of: $0, leading: leading) >= Self.autopilotPatience }
    guard let dead else { return nil }
    var rest = voters
    rest.remove(dead)
    return tolerance(of: rest) > tolerance(of: voters) ? .change(ConfigurationChange([.init(.addLearner, dead)])) : nil
  }

  /// Returns how many more of these voters may fail before the quorum is lost.
  private func tolerance(of voters: MemberSet) -> Int {
    voters.count { overview.isActive($0) } - (voters.count / 2 + 1)
  }

  private func keepsQuorum(without member: MemberID) -> Bool {
    var rest = voters
    rest.remove(member)
    return !rest.isEmpty && tolerance(of: rest) >= 0
  }
}

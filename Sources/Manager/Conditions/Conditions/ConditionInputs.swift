import ClusterModel
import ClusterStore
import Consensus
import Protection

/// All that conditions are computed from.
struct ConditionInputs {
  var view: StoreView
  var now: Timestamp
  var raft = RaftOverview.alone
  /// Why the leader has not started an automatic failover.
  var failoverObstacles: [StandbyGroupID: String] = [:]
  /// By condition id: when it began, as first computed. The store dates some only by their latest change.
  var onsets: [String: Timestamp] = [:]
  /// Empty on a follower.
  var replicas: [StandbyGroupID: ReplicaReport] = [:]
  /// Empty on a follower.
  var failingLoops: [Condition] = []
  /// By task: the read-only paths whose copy differs from the original. Empty on a follower.
  var outdatedCopies: [TaskID: [LivePath]] = [:]
}

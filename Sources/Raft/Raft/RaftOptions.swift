/// The settings of one member. The defaults are the behaviour that Warren uses; the alternatives exist for comparison
/// with other implementations.
package struct RaftOptions: Hashable, Sendable {
  package enum ReadOnly: Sendable {
    /// A quorum confirms the leader before a read is answered.
    case safe
    /// The leader answers from its lease, which gives stale reads if clocks drift. Warren never uses this.
    case lease
  }

  package var id: MemberID
  /// The minimum election timeout. The actual timeout is random, between this and twice this.
  package var electionTicks: Int
  package var heartbeatTicks: Int
  /// How many ticks a candidate waits for a majority before it campaigns again. A short wait is useful when the leader
  /// is gone and the other members have not noticed yet. In case responses are merely slow, the wait doubles with each
  /// attempt, up to an election timeout. If nil, the candidate always waits a full timeout, as in etcd.
  package var candidateRetryTicks: ClosedRange<Int>?
  /// The limit on the entries of one append, in bytes. A single larger entry is still sent.
  package var maxMessageSize = Int.max
  /// The limit on the entries being applied at a time, in bytes.
  package var maxApplyingSize = Int.max
  /// The limit on uncommitted payload bytes in the leader's log. Proposals beyond it are dropped.
  package var maxUncommittedSize = Int.max
  package var maxInflightMessages = 256
  /// The limit on unacknowledged bytes for each follower; 0 means no limit.
  package var maxInflightBytes = 0
  /// Enables two rules: a leader steps down if no quorum has responded for an election timeout, and a follower ignores
  /// vote requests while it hears from a leader.
  package var checkQuorum = true
  package var preVote = true
  package var readOnly = ReadOnly.safe
  /// Whether the caller writes and applies entries in the background, and reports completion by passing the local
  /// response messages to `step`. If false, the caller calls `advance` after each `Ready`.
  package var asyncStorageWrites = true
  package var forwardsProposals = true
  package var validatesConfigurationChanges = true
  package var stepsDownOnRemoval = true
  /// Whether a rejected vote carries the sender's commit index, as in tikv's raft-rs. Without this, a two-member group
  /// can get stuck if only the removed member knows that its removal is committed. That member no longer campaigns, and
  /// it rejects the other member's vote requests because its own log is longer.
  package var refusalsTellCommit = true
  /// The members that the cluster started with; nil means all members. The initial configuration is not in the log, so
  /// any other member must start from a snapshot. From the log alone, it would conclude that it is the only member.
  package var founders: MemberSet?

  /// The reason why these options are invalid; nil if they are valid.
  var contradiction: String? {
    if id == .none { return "0 is no member" }
    if heartbeatTicks <= 0 || electionTicks <= heartbeatTicks { return "an election must take longer than a heartbeat" }
    if let retry = candidateRetryTicks, retry.lowerBound <= 0 { return "a candidate has to wait for its answers" }
    if maxInflightMessages <= 0 { return "a window of no messages never sends" }
    if readOnly == .lease, !checkQuorum { return "a lease rests on the check of the quorum" }
    return nil
  }

  package init(id: MemberID, electionTicks: Int = 30, heartbeatTicks: Int = 5) {
    self.id = id
    self.electionTicks = electionTicks
    self.heartbeatTicks = heartbeatTicks
  }
}

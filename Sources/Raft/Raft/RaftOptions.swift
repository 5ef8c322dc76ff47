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
  /// The range of ticks after which a candidate without a majority campaigns again. It can be shorter than an election
  /// timeout because the leader is gone, and the candidate only waits for the others to notice. The wait doubles with
  /// each attempt, up to an election timeout, in case responses are just slow. If nil, the candidate waits a full
  /// timeout, as etcd does.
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
  /// Whether a leader steps down after an election timeout without a quorum, and a follower ignores vote requests while
  /// it hears from a leader.
  package var checkQuorum = true
  package var preVote = true
  package var readOnly = ReadOnly.safe
  /// Whether the caller stores and applies in the background, and passes the local responses to `step` itself. If
  /// false, the caller calls `advance` after each `Ready`.
  package var asyncStorageWrites = true
  package var forwardsProposals = true
  package var validatesConfigurationChanges = true
  package var stepsDownOnRemoval = true
  /// Whether a rejected vote carries the sender's commit index, as in tikv's raft-rs. Without this, a group of two can
  /// get stuck after one member is removed. The removed member no longer campaigns, but it has the longer log and so
  /// refuses to vote for the remaining member, which never learns that the removal is committed.
  package var refusalsTellCommit = true
  /// The members that know the initial configuration, which is not in the log; nil means all. Any other member must
  /// start from a snapshot: replaying only the log would make it believe that it is the only member.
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

/// The reason why the Raft core rejected an input. The core's state is unchanged, unless stated otherwise.
package enum RaftError: Error, Hashable, Sendable {
  /// The proposal was dropped and can be retried. Either there is no leader, or forwarding is disabled, or the leader
  /// cannot append: it was removed, is transferring leadership, or has too many uncommitted bytes.
  case proposalDropped
  /// A response came from a member that is not in the configuration.
  case unknownMember(MemberID)
  /// Another member sent a message of a kind that only this member may produce (`Message.Kind.isLocal`).
  case localMessage
  /// The input is inconsistent or cannot be decoded. No correct member sends it.
  case malformed
  /// The leader sent a commit index beyond the end of this member's log, so this member has lost acknowledged entries.
  case logLost(commit: LogIndex, last: LogIndex)
  /// The leader's entries conflict with a committed entry. Continuing would make the members diverge.
  case conflictsWithCommitted(LogIndex)
  /// The membership change is not valid in the current configuration.
  case invalidChange(String)
  /// The options or the stored state are inconsistent, such as a commit index beyond the log.
  case invalidState(String)
}

/// The reason why the core rejected an input. Its state is unchanged, unless stated otherwise.
package enum RaftError: Error, Hashable, Sendable {
  /// The proposal can be retried: there is no leader, this member does not forward proposals, or the leader has been
  /// removed, is transferring leadership or has too many uncommitted bytes.
  case proposalDropped
  /// A response came from a member that is not in the configuration.
  case unknownMember(MemberID)
  /// A local message kind came from another member.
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

package import Raft

/// The interface through which the cluster store makes commands durable and ordered. `RaftMember` implements it.
package protocol ReplicatedLog: Sendable {
  /// Adds a command to the log. Returns its index once it is durable and applied on this member.
  ///
  /// Cancelling the caller does not withdraw the command.
  /// - Parameter term: if set, the command is appended only while this member is the leader in that term, and is never
  ///   forwarded. Use it for a leader's decisions that its successor might make differently.
  /// - Throws: the error with which the state machine rejected the command; or a `WarrenError`: `.invalidArgument`
  ///   (larger than `maximumCommandSize`), `.resourceExhausted` (queue or disk full: nothing was written, try again
  ///   later), `.unavailable` (not the leader, or shutting down), `.internalError` / `.dataLoss` (the log can no longer
  ///   be written; this process is about to exit).
  func propose(_ command: [UInt8], in term: UInt64?) async throws -> LogIndex

  /// Returns once this member has applied every write that any member acknowledged before the call. A read made after
  /// that is linearizable.
  func readBarrier() async throws -> LogIndex

  var leadership: Leadership { get }
  /// Streams the current leadership, then its changes. The stream ends when the log stops.
  func leadershipChanges() -> AsyncStream<Leadership>
}

/// The size of the largest command that a log accepts, in bytes.
package let maximumCommandSize = 1_572_864

/// Whether this process leads, and in which term. The term rises with each leader, so it is a fencing token.
package struct Leadership: Sendable, Equatable {
  package var term: UInt64
  package var isLeader: Bool
}

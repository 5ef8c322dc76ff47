package import Raft

/// The state machine that a log applies its commands to. The log makes one call at a time, in the order of the entries.
package protocol ReplicatedStateMachine: Sendable {
  /// Applies committed commands, and returns for each whether it was accepted. Must be deterministic.
  /// - Throws: if a command cannot be decoded. The log then stops, because skipping it would make the members diverge.
  func apply(_ entries: [CommittedEntry]) throws -> [ApplyOutcome]

  /// Captures the current state, which must be quick. The returned closure encodes it, on another thread.
  func snapshot() -> @Sendable () throws -> [UInt8]

  /// Replaces the state with a snapshot that covers all entries up to `index`.
  func restore(_ snapshot: [UInt8], index: LogIndex) throws
}

package struct CommittedEntry: Sendable {
  package var index: LogIndex
  package var command: [UInt8]
}

package enum ApplyOutcome: Sendable {
  /// - Parameter isUrgent: whether another member may be waiting for this command. If so, the leader sends the new
  ///   commit index to the followers at once (see `CommitNotices`).
  case accepted(isUrgent: Bool)
  /// The command changed nothing, and its proposer gets the error.
  case rejected(any Error)
}

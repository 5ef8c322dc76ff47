/// The state that must be durable before a member's votes and acknowledgements count (Raft paper, figure 2: persistent
/// state).
package struct HardState: Hashable, Sendable {
  package var term: Term
  package var vote: MemberID
  /// The commit index. The stored value may lag after a crash, which is safe because the member learns it again.
  package var commit: LogIndex

  package init(term: Term = 0, vote: MemberID = .none, commit: LogIndex = 0) {
    self.term = term
    self.vote = vote
    self.commit = commit
  }

  package var isEmpty: Bool { self == HardState() }
}

package enum Role: Sendable {
  case follower
  /// The member checks that it could win before it disrupts the group with a new term (pre-vote; Raft thesis, 9.6).
  case preCandidate
  case candidate
  case leader
}

/// The volatile state, which is not stored: the current leader and this member's role.
package struct SoftState: Hashable, Sendable {
  package var leader: MemberID
  package var role: Role
}

/// The last entry that a snapshot covers, and the membership at that point.
package struct SnapshotMetadata: Hashable, Sendable {
  package var index: LogIndex
  package var term: Term
  /// The membership as of `index`.
  package var configuration: ConfigurationState

  package init(index: LogIndex = 0, term: Term = 0, configuration: ConfigurationState = ConfigurationState()) {
    self.index = index
    self.term = term
    self.configuration = configuration
  }
}

/// A snapshot of the state machine. The core reads only the metadata, so the transport may carry the data separately.
package struct Snapshot: Hashable, Sendable {
  package var metadata: SnapshotMetadata
  package var data: [UInt8]

  package init(metadata: SnapshotMetadata, data: [UInt8] = []) {
    self.metadata = metadata
    self.data = data
  }

  var position: LogPosition { LogPosition(term: metadata.term, index: metadata.index) }
}

/// The answer to a ReadIndex request: the read may be served once `index` is applied (Raft thesis, 6.4).
package struct ReadState: Hashable, Sendable {
  package var index: LogIndex
  /// The context that was passed to `readIndex`.
  package var context: [UInt8]
}

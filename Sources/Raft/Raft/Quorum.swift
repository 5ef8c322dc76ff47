package enum VoteResult: Sendable {
  case pending
  case lost
  case won
}

/// Majority arithmetic over one set of voters. Any two majorities overlap, so each majority includes a member that
/// knows what the previous majority agreed to (Raft paper, 5.4.3).
package enum MajorityQuorum {
  /// Returns the highest index that a majority has acknowledged. For an empty set it returns `.max`, so that
  /// `JointQuorum` can take the minimum of its two sets even when there are no outgoing voters.
  package static func committedIndex(_ members: MemberSet, acknowledged: (MemberID) -> LogIndex) -> LogIndex {
    let count = members.count
    if count == 0 { return .max }
    if count == 1 { return acknowledged(members[0]) }
    // Insertion-sort the acknowledged indexes, then take the highest one that a majority has reached.
    return withUnsafeTemporaryAllocation(of: LogIndex.self, capacity: count) { indexes in
      for (place, member) in members.enumerated() {
        let index = acknowledged(member)
        var hole = place
        while hole > 0, indexes[hole - 1] > index {
          indexes[hole] = indexes[hole - 1]
          hole -= 1
        }
        indexes[hole] = index
      }
      return indexes[count - (count / 2 + 1)]
    }
  }

  /// - Parameter vote: returns nil for a member that has not voted.
  package static func result(_ members: MemberSet, vote: (MemberID) -> Bool?) -> VoteResult {
    if members.isEmpty { return .won }
    var granted = 0
    var missing = 0
    for member in members {
      switch vote(member) {
      case true?: granted += 1
      case false?: break
      case nil: missing += 1
      }
    }
    let needed = members.count / 2 + 1
    if granted >= needed { return .won }
    return granted + missing >= needed ? .pending : .lost
  }
}

/// The voters of a configuration. During joint consensus, a decision needs a majority of the incoming voters and a
/// majority of the outgoing voters (Raft paper, 6).
package struct JointQuorum: Hashable, Sendable {
  package var incoming: MemberSet
  /// The previous voters; empty unless the configuration is joint.
  package var outgoing: MemberSet

  package init(incoming: MemberSet = [], outgoing: MemberSet = []) {
    self.incoming = incoming
    self.outgoing = outgoing
  }

  package var isJoint: Bool { !outgoing.isEmpty }
  package var members: MemberSet { outgoing.isEmpty ? incoming : incoming.union(outgoing) }

  package func committedIndex(acknowledged: (MemberID) -> LogIndex) -> LogIndex {
    let index = MajorityQuorum.committedIndex(incoming, acknowledged: acknowledged)
    return outgoing.isEmpty ? index : min(index, MajorityQuorum.committedIndex(outgoing, acknowledged: acknowledged))
  }

  package func result(vote: (MemberID) -> Bool?) -> VoteResult {
    switch (MajorityQuorum.result(incoming, vote: vote), MajorityQuorum.result(outgoing, vote: vote)) {
    case (.won, .won): .won
    case (.lost, _), (_, .lost): .lost
    default: .pending
    }
  }
}

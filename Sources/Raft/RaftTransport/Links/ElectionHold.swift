import Raft

/// Keeps a member that has just started out of elections until it has asked every other member.
///
/// The cluster may have been recovered without it. Two such members could elect a leader and acknowledge writes before
/// the recovered manager tells them. The questions count from the first contact with any member, because attempts
/// before that may fail only for a network that is still coming up.
struct ElectionHold {
  /// Nil before the first contact.
  private var unanswered: Set<MemberID>?

  var hasBegun: Bool { unanswered != nil }

  mutating func begin(asking members: some Sequence<MemberID>) { unanswered = Set(members) }

  /// The member has answered, or an attempt to reach it has failed.
  mutating func settle(_ member: MemberID) { unanswered?.remove(member) }

  mutating func end() { unanswered = [] }

  func admits(_ kind: Message.Kind) -> Bool {
    unanswered?.isEmpty == true || ![.preVote, .preVoteResponse, .vote, .voteResponse].contains(kind)
  }
}

import Raft

/// Keeps a member that has just started out of elections until it has tried to reach every other member.
///
/// The cluster may have been recovered without this member. Two members in that position could elect a leader and
/// acknowledge writes before the recovered manager tells them that they are superseded. Attempts count only from the
/// first contact with any member, because earlier ones may fail just because the network is still coming up.
struct ElectionHold {
  /// The members that are still to be tried; nil before the first contact.
  private var unanswered: Set<MemberID>?

  var hasBegun: Bool { unanswered != nil }

  mutating func begin(asking members: some Sequence<MemberID>) { unanswered = Set(members) }

  /// Stops waiting for a member, because it has answered or an attempt to reach it has failed.
  mutating func settle(_ member: MemberID) { unanswered?.remove(member) }

  mutating func end() { unanswered = [] }

  func admits(_ kind: Message.Kind) -> Bool {
    unanswered?.isEmpty == true || ![.preVote, .preVoteResponse, .vote, .voteResponse].contains(kind)
  }
}

import Raft

/// Prevents a newly started member from voting or campaigning until it has tried to reach every other member.
///
/// The cluster may have been recovered without this member. Two such members could otherwise elect a leader and
/// acknowledge writes before the recovered manager tells them about the recovery. A failed attempt counts only after
/// this member has reached at least one peer, because until then its own network may still be starting.
struct ElectionHold {
  /// The members that this member has yet to try; nil until the first connection with any peer.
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

import Raft

extension RawNode {
  func progress(of member: MemberID) -> Progress? { progress.first { $0.member == member }?.progress }
}

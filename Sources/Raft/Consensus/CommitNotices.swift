import Raft

/// Delays commit notices. A commit notice is an append without entries that only carries the leader's commit index.
///
/// If notices were sent at once, they and their responses would make up half of all messages. Under steady writes, the
/// next append follows within milliseconds and carries the same commit index. So a notice is held until that append
/// replaces it, or until the next tick. A notice is sent at once if the follower is waiting for the commit: either the
/// follower forwarded the proposal, or the state machine marked the entry as urgent.
struct CommitNotices {
  private var kept: [MemberID: Message] = [:]
  /// For each follower, the log index of its latest forwarded proposal, until it has been sent that commit index.
  private var awaited: [MemberID: LogIndex] = [:]

  var isEmpty: Bool { kept.isEmpty }

  /// Records that a caller on `member` waits for the entries up to `index` to commit.
  mutating func expect(_ index: LogIndex, for member: MemberID) { awaited[member] = max(awaited[member] ?? 0, index) }

  /// Adds a message to `outbox`, or holds it if it is a commit notice. Messages must be passed in Raft's order.
  mutating func pass(_ message: Message, to outbox: inout [Message]) {
    let earlier = kept.removeValue(forKey: message.to)
    guard message.kind == .append else {
      // Send the held commit notice first: a message such as a ReadIndex response may rely on the new commit index.
      if let earlier { outbox.append(earlier) }
      return outbox.append(message)
    }
    // This append replaces the held notice, because its commit index is at least as high.
    let last = awaited[message.to]
    if let last, last <= message.commit { awaited[message.to] = nil }
    if message.entries.isEmpty, last == nil {
      kept[message.to] = message
    } else {
      outbox.append(message)
    }
  }

  /// Removes and returns all held notices.
  mutating func release() -> [Message] {
    defer { kept = [:] }
    return Array(kept.values)
  }
}

import Raft

/// Holds back commit notices: the leader's empty appends, which only carry a new commit index.
///
/// If notices were sent at once, they and their responses would make up half of all messages. Under steady writes the
/// next append follows within milliseconds and carries the same commit index, so a notice is held until that append
/// replaces it, or until the next tick. A notice is not held if a caller on the follower waits for the commit, either
/// because the follower forwarded the proposal, or because the state machine marked the entry as urgent.
struct CommitNotices {
  private var kept: [MemberID: Message] = [:]
  /// For each member, the index of the last entry that it forwarded and does not yet know to be committed.
  private var awaited: [MemberID: LogIndex] = [:]

  var isEmpty: Bool { kept.isEmpty }

  /// Records that a caller on `member` waits for the entries up to `index` to commit.
  mutating func expect(_ index: LogIndex, for member: MemberID) { awaited[member] = max(awaited[member] ?? 0, index) }

  /// Adds a message to `outbox`, or holds it back if it is a notice. Call it in the order in which Raft made the
  /// messages.
  mutating func pass(_ message: Message, to outbox: inout [Message]) {
    let earlier = kept.removeValue(forKey: message.to)
    guard message.kind == .append else {
      // Send the held notice first, because this message may depend on it, as a ReadIndex response does.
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

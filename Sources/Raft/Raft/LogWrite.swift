/// The hard state and entries that one `Ready` asks to have stored.
package struct LogWrite: Hashable, Sendable {
  /// The new hard state; nil if it has not changed.
  package var hardState: HardState?
  package var entries: [Entry]

  package init(hardState: HardState? = nil, entries: [Entry] = []) {
    self.hardState = hardState
    self.entries = entries
  }
}

/// The effect of a batch of writes on a log. Every `LogStorage` builds this value before it writes, as a last safety
/// check: the initializer throws if the batch would leave a gap, overwrite committed entries, lower the term or change
/// a vote.
package struct LogChange: Sendable {
  /// The hard state and the last index after the batch.
  package private(set) var hardState: HardState
  package private(set) var lastIndex: LogIndex
  /// The index of the last existing entry that survives the batch. The batch overwrites all later entries.
  package private(set) var keptIndex: LogIndex
  private let snapshotIndex: LogIndex

  package init(_ batch: [LogWrite], to hardState: HardState, snapshot: LogIndex, last: LogIndex) throws(LogWriteError) {
    (self.hardState, lastIndex, keptIndex, snapshotIndex) = (hardState, last, last, snapshot)
    let committed = hardState.commit
    for write in batch {
      if let new = write.hardState { self.hardState = try self.hardState.followed(by: new) }
      if !write.entries.isEmpty { try append(write.entries, committed: committed) }
    }
  }

  private mutating func append(_ entries: [Entry], committed: LogIndex) throws(LogWriteError) {
    let first = entries[0].index
    guard first > max(committed, snapshotIndex), first <= lastIndex + 1,
      zip(entries, entries.dropFirst()).allSatisfy({ $0.index + 1 == $1.index })
    else { throw .misplacedEntries(first: first, last: lastIndex, committed: committed) }
    keptIndex = min(keptIndex, first - 1)
    lastIndex = first + UInt64(entries.count) - 1
  }
}

extension HardState {
  /// Merges `new` into this stored hard state. The result has the higher of the two commit indexes, because a newer
  /// commit index may have been stored separately while `new` was waiting in the write queue.
  /// - Throws: if the term would decrease, or the vote would change within its term.
  package func followed(by new: HardState) throws(LogWriteError) -> HardState {
    guard new.term > term || new.term == term && (new.vote == vote || vote == .none) else {
      throw .hardStateGoesBack(from: self, to: new)
    }
    return HardState(term: new.term, vote: new.vote, commit: max(new.commit, commit))
  }
}

/// A write that the storage rejects because it would break Raft's guarantees. It indicates a bug in the caller.
package enum LogWriteError: Error, Hashable, CustomStringConvertible {
  case misplacedEntries(first: LogIndex, last: LogIndex, committed: LogIndex)
  case hardStateGoesBack(from: HardState, to: HardState)
  case misplacedSnapshot(LogIndex)
  case wrongChunk(Int, of: LogIndex)

  package var description: String {
    switch self {
    case .misplacedEntries(let first, let last, let committed):
      "Entry \(first) was offered to a log that ends at \(last) and is committed up to \(committed)"
    case .hardStateGoesBack(let old, let new):
      "Term \(new.term) with a vote for \(new.vote) was to replace term \(old.term) with a vote for \(old.vote)"
    case .misplacedSnapshot(let index): "A snapshot of entry \(index) was offered to a log that it does not fit"
    case .wrongChunk(let number, let index):
      "Part \(number) of the snapshot at entry \(index) was not what it had to be"
    }
  }
}

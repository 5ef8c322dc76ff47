/// An in-memory copy of the durable entries since the last compaction. The caller of `RawNode` updates this copy
/// whenever it writes to the disk.
package struct StableLog: Hashable, Sendable {
  /// The position of the last compacted entry.
  package private(set) var base: LogPosition
  private var entries: [Entry] = []
  /// The snapshot to send to followers whose next entry is already compacted; nil if there is no snapshot.
  package var snapshot: Snapshot?

  package init(base: LogPosition = LogPosition(term: 0, index: 0), entries: [Entry] = [], snapshot: Snapshot? = nil) {
    self.base = base
    self.entries = entries
    self.snapshot = snapshot
  }

  package var firstIndex: LogIndex { base.index + 1 }
  package var lastIndex: LogIndex { base.index + UInt64(entries.count) }

  /// Returns an entry's term; nil if the index is before `base` or beyond the end.
  package func term(_ index: LogIndex) -> Term? {
    if index == base.index { return base.term }
    guard index > base.index, index <= lastIndex else { return nil }
    return entries[Int(index - firstIndex)].term
  }

  /// Returns the entries in `range`, as many as fit into `limit` bytes but at least one.
  package func slice(_ range: Range<LogIndex>, limit: Int = .max) -> ArraySlice<Entry> {
    entries[Int(range.lowerBound - firstIndex)..<Int(range.upperBound - firstIndex)].limited(to: limit)
  }

  /// Records entries that were stored. They overwrite the log from `new[0].index` onward.
  package mutating func append(_ new: [Entry]) {
    guard let last = new.last, last.index > base.index else { return }
    let kept = new.drop { $0.index <= base.index }
    guard let first = kept.first else { return }
    precondition(first.index <= lastIndex + 1, "entries are missing before \(first.index)")
    entries.removeLast(Int(lastIndex + 1 - first.index))
    entries.append(contentsOf: kept)
  }

  /// Replaces the log with a snapshot, unless the snapshot is no newer than `base`.
  package mutating func restore(_ new: Snapshot) {
    guard new.metadata.index > base.index else { return }
    base = new.position
    entries = []
    snapshot = new
  }

  /// Returns the highest index to drop, so that at most `bytes` of the entries up to `end` remain after compaction.
  package func index(ofLast bytes: Int, through end: LogIndex) -> LogIndex {
    var index = min(end, lastIndex)
    var size = 0
    while index > base.index {
      size += entries[Int(index - firstIndex)].size
      if size > bytes { break }
      index -= 1
    }
    return index
  }

  /// Drops the entries up to and including `index`. Does nothing if that entry is already compacted or does not exist.
  package mutating func compact(through index: LogIndex) {
    guard index > base.index, let term = term(index) else { return }
    entries.removeFirst(Int(index - base.index))
    base = LogPosition(term: term, index: index)
  }
}

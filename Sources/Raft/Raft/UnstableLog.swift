/// The entries, and any snapshot from the leader, that are waiting to be written or are still being written.
struct UnstableLog: Hashable, Sendable {
  private(set) var snapshot: Snapshot?
  private var isSnapshotInProgress = false
  /// The index of the first of `entries`.
  private(set) var offset: LogIndex
  private(set) var entries: [Entry] = []
  /// The index of the first entry that no `Ready` has included yet. Earlier entries are being written.
  private var offsetInProgress: LogIndex

  init(offset: LogIndex) {
    self.offset = offset
    offsetInProgress = offset
  }

  var lastIndex: LogIndex? { entries.isEmpty ? snapshot?.metadata.index : offset + UInt64(entries.count) - 1 }

  func term(_ index: LogIndex) -> Term? {
    if index < offset { return snapshot?.metadata.index == index ? snapshot?.metadata.term : nil }
    guard index - offset < UInt64(entries.count) else { return nil }
    return entries[Int(index - offset)].term
  }

  func slice(_ range: Range<LogIndex>) -> ArraySlice<Entry> {
    entries[Int(range.lowerBound - offset)..<Int(range.upperBound - offset)]
  }

  /// The entries that the next `Ready` must ask the caller to write.
  var nextEntries: ArraySlice<Entry> { entries[Int(offsetInProgress - offset)...] }
  var hasNextEntries: Bool { offsetInProgress < offset + UInt64(entries.count) }
  var nextSnapshot: Snapshot? { isSnapshotInProgress ? nil : snapshot }

  /// Marks all entries and the snapshot as being written.
  mutating func acceptInProgress() {
    offsetInProgress = offset + UInt64(entries.count)
    if snapshot != nil { isSnapshotInProgress = true }
  }

  /// Drops the entries up to `position`, which are now on disk. Does nothing if the entry at `position` was overwritten
  /// meanwhile, because the new entry is not on disk yet and will be acknowledged separately.
  mutating func stable(through position: LogPosition) {
    guard position.index >= offset, term(position.index) == position.term else { return }
    entries.removeFirst(Int(position.index + 1 - offset))
    offset = position.index + 1
    offsetInProgress = max(offsetInProgress, offset)
  }

  mutating func stableSnapshot(_ index: LogIndex) {
    guard snapshot?.metadata.index == index else { return }
    snapshot = nil
    isSnapshotInProgress = false
  }

  mutating func restore(_ snapshot: Snapshot) {
    offset = snapshot.metadata.index + 1
    offsetInProgress = offset
    entries = []
    self.snapshot = snapshot
    isSnapshotInProgress = false
  }

  /// Appends `new`, first dropping any existing entries at or after the index where `new` starts.
  mutating func append(_ new: some Collection<Entry>) {
    guard let first = new.first?.index else { return }
    if first <= offset {
      entries = Array(new)
      offset = first
      offsetInProgress = first
    } else {
      entries.removeLast(Int(offset + UInt64(entries.count) - first))
      entries.append(contentsOf: new)
      offsetInProgress = min(offsetInProgress, first)
    }
  }
}

/// A member's whole log: the durable part, the part that is not durable yet, and the commit and apply positions.
package struct RaftLog: Hashable, Sendable {
  package var stable: StableLog
  private(set) var unstable: UnstableLog
  /// The highest index known to be on a quorum's disks.
  package private(set) var committed: LogIndex
  /// The highest index passed to the state machine. Entries in `(applied, applying]` are still being applied.
  package private(set) var applying: LogIndex
  package private(set) var applied: LogIndex
  /// The maximum total size of the entries being applied, in bytes. Further entries wait while it is reached.
  private let applyingLimit: Int
  private var applyingSize = 0
  private var isApplyingPaused = false

  init(stable: StableLog, applyingLimit: Int) {
    self.stable = stable
    self.applyingLimit = applyingLimit
    unstable = UnstableLog(offset: stable.lastIndex + 1)
    committed = stable.base.index
    applying = committed
    applied = committed
  }

  package var firstIndex: LogIndex { unstable.snapshot.map { $0.metadata.index + 1 } ?? stable.firstIndex }
  package var lastIndex: LogIndex { unstable.lastIndex ?? stable.lastIndex }
  package var last: LogPosition { LogPosition(term: term(lastIndex) ?? 0, index: lastIndex) }

  /// Returns an entry's term, or nil if the index is past the end or precedes the last compacted entry.
  package func term(_ index: LogIndex) -> Term? {
    if let term = unstable.term(index) { return term }
    guard index < unstable.offset, index + 1 >= firstIndex else { return nil }
    return stable.term(index)
  }

  func matches(_ position: LogPosition) -> Bool { term(position.index) == position.term }

  /// Whether a log that ends at `other` is at least as up to date as this one (Raft paper, 5.4.1).
  func isUpToDate(_ other: LogPosition) -> Bool {
    let own = last
    return other.term > own.term || (other.term == own.term && other.index >= own.index)
  }

  /// Returns the entries in `range`, cut off at `limit` bytes but never to fewer than one entry. Returns nil if part of
  /// the range is compacted or past the end of the log.
  package func slice(_ range: Range<LogIndex>, limit: Int = .max) -> [Entry]? {
    if range.isEmpty { return [] }
    guard range.lowerBound >= firstIndex, range.upperBound <= lastIndex + 1 else { return nil }
    if range.lowerBound >= unstable.offset { return Array(unstable.slice(range).limited(to: limit)) }
    let cut = min(range.upperBound, unstable.offset)
    let stored = stable.slice(range.lowerBound..<cut, limit: limit)
    if cut == range.upperBound || UInt64(stored.count) < cut - range.lowerBound { return Array(stored) }
    let size = stored.totalSize
    if size >= limit { return Array(stored) }
    let rest = unstable.slice(cut..<range.upperBound).limited(to: limit - size)
    if rest.count == 1, size + rest.totalSize > limit { return Array(stored) }
    return Array(stored) + rest
  }

  /// Returns the entries from `index` on, up to `limit` bytes; nil if `index` is compacted.
  func entries(from index: LogIndex, limit: Int) -> [Entry]? {
    index > lastIndex ? [] : slice(index..<(lastIndex + 1), limit: limit)
  }
}

extension RaftLog {
  /// Adds a leader's own entries.
  mutating func append(_ entries: some Collection<Entry>) { unstable.append(entries) }

  /// Appends entries from the leader, overwriting any that conflict with them.
  /// - Returns: the index of the last of `entries`; nil if this log has no entry at `previous`.
  /// - Throws: `.conflictsWithCommitted`.
  mutating func append(_ entries: [Entry], after previous: LogPosition, commit: LogIndex) throws(RaftError) -> LogIndex?
  {
    guard matches(previous) else { return nil }
    let last = previous.index + UInt64(entries.count)
    if let place = entries.firstIndex(where: { !matches($0.position) }) {
      guard entries[place].index > committed else { throw .conflictsWithCommitted(entries[place].index) }
      unstable.append(entries[place...])
    }
    try self.commit(to: min(commit, last))
    return last
  }

  /// Finds the last position at which this log may match another log that has `term` at `index`. That is the last entry
  /// at or before `index` whose term is at most `term`. The returned term is nil if that entry is compacted.
  func conflict(at index: LogIndex, term bound: Term) -> (index: LogIndex, term: Term?) {
    var index = index
    while index > 0 {
      guard let term = term(index) else { return (index, nil) }
      if term <= bound { return (index, term) }
      index -= 1
    }
    return (0, 0)
  }

  /// - Throws: `.logLost` if `index` is beyond the end of the log.
  mutating func commit(to index: LogIndex) throws(RaftError) {
    guard index > committed else { return }
    guard index <= lastIndex else { throw .logLost(commit: index, last: lastIndex) }
    committed = index
  }

  /// Commits up to `position` if the log has that entry, and returns whether the commit index rose. A leader passes its
  /// current term in `position`, because only entries of that term commit by counting replicas (Raft paper, 5.4.2).
  mutating func commit(_ position: LogPosition) -> Bool {
    guard position.term != 0, position.index > committed, matches(position) else { return false }
    committed = position.index
    return true
  }

  mutating func restore(_ snapshot: Snapshot) {
    committed = snapshot.metadata.index
    unstable.restore(snapshot)
  }

  mutating func recover(commit: LogIndex, applied index: LogIndex) throws(RaftError) {
    guard commit >= committed, commit <= lastIndex else {
      throw .invalidState("commit \(commit) is outside of the log \(committed)…\(lastIndex)")
    }
    guard index <= commit else { throw .invalidState("\(index) is applied, but \(commit) committed") }
    committed = commit
    applied = max(applied, index)
    applying = applied
  }
}

// MARK: Entries to store

extension RaftLog {
  var hasUnstable: Bool { !unstable.entries.isEmpty }
  var hasNextUnstableEntries: Bool { unstable.hasNextEntries }
  var nextUnstableEntries: [Entry] { Array(unstable.nextEntries) }
  var hasNextUnstableSnapshot: Bool { unstable.nextSnapshot != nil }
  var nextUnstableSnapshot: Snapshot? { unstable.nextSnapshot }
  var hasPendingSnapshot: Bool { unstable.snapshot != nil }

  mutating func acceptUnstable() { unstable.acceptInProgress() }
  mutating func stable(through position: LogPosition) { unstable.stable(through: position) }
  mutating func stableSnapshot(_ index: LogIndex) { unstable.stableSnapshot(index) }
}

// MARK: Entries to apply

extension RaftLog {
  /// - Parameter allowUnstable: whether committed entries may be applied before they are on this disk.
  private func appliable(_ allowUnstable: Bool) -> LogIndex {
    allowUnstable ? committed : min(committed, unstable.offset - 1)
  }

  func hasNextCommitted(allowUnstable: Bool) -> Bool {
    !isApplyingPaused && !hasPendingSnapshot && applying < appliable(allowUnstable)
  }

  func nextCommitted(allowUnstable: Bool) -> [Entry] {
    guard hasNextCommitted(allowUnstable: allowUnstable) else { return [] }
    return slice((applying + 1)..<(appliable(allowUnstable) + 1), limit: applyingLimit - applyingSize) ?? []
  }

  mutating func acceptApplying(_ entries: [Entry], allowUnstable: Bool) {
    guard let last = entries.last else { return }
    applying = last.index
    applyingSize += entries.totalSize
    // Pause applying until these entries are done, if they reach the size limit or the limit excluded some entries.
    isApplyingPaused = applyingSize >= applyingLimit || last.index < appliable(allowUnstable)
  }

  mutating func applied(through index: LogIndex, size: Int) {
    applied = max(applied, min(index, committed))
    applying = max(applying, applied)
    applyingSize = max(0, applyingSize - size)
    isApplyingPaused = applyingSize >= applyingLimit
  }
}

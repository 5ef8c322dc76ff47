/// The leader's record of one follower: how much of the log it has, and how entries are sent to it.
package struct Progress: Hashable, Sendable {
  package enum State: Sendable {
    /// The last matching index is unknown, so the leader sends one append at a time.
    case probe
    /// The follower accepts appends, so the leader pipelines them without waiting for acknowledgements.
    case replicate
    /// The follower needs a snapshot, and is sent no appends meanwhile.
    case snapshot
  }

  /// The highest index known to be replicated on the follower.
  package private(set) var match: LogIndex
  /// The index of the next entry to send; always greater than `match`.
  package private(set) var next: LogIndex
  package private(set) var state: State = .probe
  /// The index of the snapshot that is being sent; 0 if there is none.
  package private(set) var pendingSnapshot: LogIndex = 0
  /// Whether the follower has responded since the leader's last quorum check.
  package var recentActive: Bool
  /// Whether appends are paused until the follower responds, because a probe is pending or the window is full.
  package var isFlowPaused = false
  package var isLearner: Bool
  package private(set) var inflights: Inflights
  /// The highest commit index sent to the follower.
  private var sentCommit: LogIndex = 0

  package init(
    match: LogIndex = 0, next: LogIndex, inflights: Inflights, isLearner: Bool = false, recentActive: Bool = false
  ) {
    self.match = match
    self.next = next
    self.inflights = inflights
    self.isLearner = isLearner
    self.recentActive = recentActive
  }

  package var isPaused: Bool { state == .snapshot || isFlowPaused }

  private mutating func reset(_ state: State) {
    isFlowPaused = false
    pendingSnapshot = 0
    self.state = state
    inflights.reset()
  }

  mutating func becomeProbe() {
    // After sending a snapshot, probe at the snapshot's index. The response shows whether the follower installed it.
    let base = state == .snapshot ? max(match, pendingSnapshot) : match
    reset(.probe)
    next = base + 1
    sentCommit = min(sentCommit, next - 1)
  }

  mutating func becomeReplicate() {
    reset(.replicate)
    next = match + 1
  }

  mutating func becomeSnapshot(_ index: LogIndex) {
    reset(.snapshot)
    pendingSnapshot = index
    next = index + 1
    sentCommit = index
  }

  mutating func forgetSnapshot() { pendingSnapshot = 0 }

  mutating func sent(entries: Int, bytes: Int) {
    switch state {
    case .replicate:
      if entries > 0 {
        next += UInt64(entries)
        inflights.add(next - 1, bytes: bytes)
      }
      isFlowPaused = inflights.isFull
    case .probe:
      if entries > 0 { isFlowPaused = true }
    case .snapshot: break
    }
  }

  mutating func sent(commit: LogIndex) { sentCommit = commit }

  /// Whether sending `commit` could raise the follower's commit index, given the entries sent to it so far.
  func canAdvanceCommit(to commit: LogIndex) -> Bool { commit > sentCommit && sentCommit < next - 1 }

  mutating func landed(through index: LogIndex) { inflights.free(through: index) }

  /// Records that the follower has acknowledged all entries up to `index`. Returns false if that was already known.
  mutating func update(to index: LogIndex) -> Bool {
    guard index > match else { return false }
    match = index
    next = max(next, index + 1)
    isFlowPaused = false
    return true
  }

  /// Moves `next` back after the follower rejected an append, or returns false if the rejection is stale. `rejected` is
  /// that append's previous log index, and `hint` is the highest index at which the logs may match.
  mutating func decrease(rejected: LogIndex, hint: LogIndex) -> Bool {
    if state == .replicate {
      guard rejected > match else { return false }
      next = match + 1
    } else {
      guard next - 1 == rejected else { return false }
      next = max(min(rejected, hint == .max ? hint : hint + 1), match + 1)
      isFlowPaused = false
    }
    sentCommit = min(sentCommit, next - 1)
    return true
  }
}

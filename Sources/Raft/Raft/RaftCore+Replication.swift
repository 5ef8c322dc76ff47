// The leader's side of log replication.
extension RaftCore {
  mutating func broadcastAppend() {
    for member in tracker.ids where member != id { sendAppend(to: member) }
  }

  mutating func broadcastHeartbeat() {
    let position = reads.position
    for member in tracker.ids where member != id {
      guard let progress = tracker[member] else { continue }
      // Cap the commit index at `match`: beyond that index, the follower's log may differ from the leader's log.
      let commit = min(progress.match, log.committed)
      send(Message(.heartbeat, to: member, commit: commit, readPosition: position))
      _ = tracker.change(member) { $0.sent(commit: commit) }
    }
  }

  /// Sends the member its next entries, or a snapshot if the log cannot provide them. Returns whether it sent anything.
  /// - Parameter ifEmpty: whether to send an append without entries, which carries the commit index and probes the
  ///   follower's log.
  @discardableResult
  mutating func sendAppend(to member: MemberID, ifEmpty: Bool = true) -> Bool {
    guard let progress = tracker[member], !progress.isPaused else { return false }
    let previous = progress.next - 1
    guard let previousTerm = log.term(previous), previous > 0 || options.founders?.contains(member) != false else {
      return sendSnapshot(to: member, progress)
    }
    var entries: [Entry] = []
    // If the in-flight window is full, send an empty append. If the appends in flight were lost, the follower rejects
    // the empty append, and so the leader learns of the loss.
    if progress.state != .replicate || !progress.inflights.isFull {
      guard let next = log.entries(from: progress.next, limit: options.maxMessageSize) else {
        return ifEmpty ? sendSnapshot(to: member, progress) : false
      }
      entries = next
    }
    if entries.isEmpty, !ifEmpty { return false }
    let commit = log.committed
    _ = tracker.change(member) {
      $0.sent(entries: entries.count, bytes: entries.payloadSize)
      $0.sent(commit: commit)
    }
    send(Message(.append, to: member, logTerm: previousTerm, index: previous, entries: entries, commit: commit))
    return true
  }

  private mutating func sendSnapshot(to member: MemberID, _ progress: Progress) -> Bool {
    // Send no snapshot to a member that seems to be down. It gets one when it responds again.
    guard progress.recentActive, let snapshot = log.snapshotToSend else { return false }
    _ = tracker.change(member) { $0.becomeSnapshot(snapshot.metadata.index) }
    send(Message(.snapshot, to: member, snapshot: snapshot))
    return true
  }

  mutating func acknowledge(_ message: Message) {
    // Ignore an acknowledgement of entries that the leader does not have, and so never sent.
    guard message.isRejection || message.index <= log.lastIndex else { return }
    guard tracker.change(message.from, { $0.recentActive = true }) != nil else { return }
    if message.isRejection { refused(message) } else { accepted(message) }
  }

  /// Handles a rejected append by moving the follower's next index back to where the logs may match. Finding the match
  /// takes at most one probe for each term in which the logs differ.
  private mutating func refused(_ message: Message) {
    var hint = message.rejectHint
    if message.logTerm > 0 {
      // Skip the leader's entries whose term is above the follower's term at `hint`, because they cannot match.
      hint = log.conflict(at: hint, term: message.logTerm).index
    }
    let decreased = tracker.change(message.from) { progress in
      guard progress.decrease(rejected: message.index, hint: hint) else { return false }
      if progress.state == .replicate { progress.becomeProbe() }
      return true
    }
    if decreased == true { sendAppend(to: message.from) }
  }

  private mutating func accepted(_ message: Message) {
    let (member, index) = (message.from, message.index)
    let first = log.firstIndex
    let advanced = tracker.change(member) { progress in
      guard progress.update(to: index) || (progress.match == index && progress.state == .probe) else { return false }
      switch progress.state {
      case .probe: progress.becomeReplicate()
      case .replicate: progress.landed(through: index)
      // The leader still has every entry that the follower lacks, so resume appends without waiting for the snapshot.
      case .snapshot where progress.match + 1 >= first:
        progress.becomeProbe()
        progress.becomeReplicate()
      case .snapshot: break
      }
      return true
    }
    guard advanced == true else { return }
    if commit() {
      confirmEarlyReads()
      broadcastAppend()
    } else if member != id, tracker[member]?.canAdvanceCommit(to: log.committed) == true {
      sendAppend(to: member)
    }
    // The acknowledgement may have freed room for several appends in the in-flight window.
    if member != id { while sendAppend(to: member, ifEmpty: false) {} }
    if member == transferee, tracker[member]?.match == log.lastIndex { send(Message(.timeoutNow, to: member)) }
  }

  /// Advances the commit index to what a quorum has acknowledged. Returns whether it rose.
  mutating func commit() -> Bool { log.commit(LogPosition(term: term, index: tracker.committed)) }

  // MARK: Reports from the transport

  /// Switches an unreachable member back to probing, because the appends in flight to it are probably lost.
  mutating func reportUnreachable(_ member: MemberID) {
    guard role == .leader else { return }
    _ = tracker.change(member) { if $0.state == .replicate { $0.becomeProbe() } }
  }

  mutating func reportSnapshot(_ member: MemberID, succeeded: Bool) {
    guard role == .leader else { return }
    _ = tracker.change(member) { progress in
      guard progress.state == .snapshot else { return }
      if !succeeded { progress.forgetSnapshot() }
      progress.becomeProbe()
      // Pause until the follower responds. If the snapshot arrived, the follower acknowledges it. Otherwise its next
      // heartbeat response ends the pause, which is soon enough for a retry.
      progress.isFlowPaused = true
    }
  }
}

extension RaftLog {
  /// The newest snapshot that can be sent to a follower; nil if there is none.
  var snapshotToSend: Snapshot? { unstable.snapshot ?? stable.snapshot }
}

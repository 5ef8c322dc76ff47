/// One Raft member as a deterministic value, with no clock, disk or network of its own.
///
/// The caller drives it in a loop:
/// 1. Feed it input: `tick` for time, `step` for messages, `propose` and `readIndex` for requests.
/// 2. While `hasReady` is true, take a `Ready`. It lists what to send, store and apply, and in which order.
/// 3. Report back: record writes with `changeStableLog`, pass committed membership changes to `apply`, and `step` the
///    messages that the member addressed to itself.
///
/// `RaftCore` holds the algorithm, `RaftLog` the entries, and `ProgressTracker` the leader's record of each follower.
/// The caller must serialize all calls; in a manager, `RaftMember` does that.
///
/// The design follows etcd's Raft library (https://pkg.go.dev/go.etcd.io/raft/v3), so that the two can be compared step
/// by step.
package struct RawNode: Sendable {
  private var core: RaftCore
  private var lastSoftState: SoftState
  private var lastHardState: HardState

  /// - Parameters:
  ///   - hardState: the last one stored; empty for a new member.
  ///   - configuration: the membership as of `stable`'s snapshot or of `applied`, whichever is later.
  ///   - applied: the last index that the state machine has applied. Entries up to it are not handed out again.
  ///   - random: the source of the randomized election timeouts.
  /// - Throws: `RaftError.invalidState` or `.invalidChange` if the arguments are inconsistent.
  package init(
    options: RaftOptions, hardState: HardState = HardState(), configuration: ConfigurationState = ConfigurationState(),
    stable: StableLog = StableLog(), applied: LogIndex = 0,
    random: any RandomNumberGenerator & Sendable = SystemRandomNumberGenerator()
  ) throws(RaftError) {
    core = try RaftCore(
      options: options, hardState: hardState, configuration: configuration, stable: stable, applied: applied,
      random: random)
    lastSoftState = core.softState
    lastHardState = core.hardState
  }

  // MARK: Input

  package mutating func tick() { core.tick() }

  /// Starts an election at once, if this member is eligible.
  package mutating func campaign() { core.campaign() }

  /// Proposes commands; either all or none are accepted. They are committed once they appear in a `Ready` to apply.
  /// - Throws: `.proposalDropped`.
  package mutating func propose(_ commands: [[UInt8]]) throws(RaftError) {
    try core.step(Message(.propose, from: core.id, entries: commands.map { Entry(data: $0) }))
  }

  /// Proposes a membership change. It takes effect when the caller finds it among the committed entries and calls
  /// `apply`.
  /// - Parameter asSingle: whether to use `Entry.Kind.singleChange`, the older form with one step and no transition.
  /// - Throws: `.proposalDropped`.
  package mutating func propose(_ change: ConfigurationChange, asSingle: Bool = false) throws(RaftError) {
    try core.step(
      Message(
        .propose, from: core.id,
        entries: [Entry(kind: asSingle ? .singleChange : .configurationChange, data: change.encoded)]))
  }

  /// Makes a membership change take effect. Call it for each change among the committed entries.
  /// - Throws: `.invalidChange`; the configuration is unchanged then.
  @discardableResult
  package mutating func apply(_ change: ConfigurationChange) throws(RaftError) -> ConfigurationState {
    try core.apply(change)
  }

  /// Processes a message from another member, or one that this member addressed to itself.
  /// - Throws: the reason why the message was rejected. The member remains usable, except that after `.logLost` or
  ///   `.conflictsWithCommitted` its log cannot be trusted.
  package mutating func step(_ message: Message) throws(RaftError) {
    if message.kind.isLocal, message.from != core.id { throw .localMessage }
    if message.kind.isResponse, core.tracker[message.from] == nil { throw .unknownMember(message.from) }
    guard message.to == core.id, message.from != .none else { throw .malformed }
    guard message.term < LogPosition.limit, message.term != 0 || !message.kind.isOfTerm else { throw .malformed }
    try core.step(message)
  }

  /// Requests the log index that must be applied before a read is linearizable. The answer is a `ReadState` with the
  /// same context. The request is silently dropped if the leader changes.
  package mutating func readIndex(context: [UInt8]) { try? core.step(Message(.readIndex, context: context)) }

  package mutating func transferLeadership(to member: MemberID) {
    try? core.step(Message(.transferLeader, from: member))
  }

  /// Forgets a leader that is known to be gone, so that an election need not wait for the election timeout.
  package mutating func forgetLeader() { core.forgetLeader() }

  package mutating func reportUnreachable(_ member: MemberID) { core.reportUnreachable(member) }
  /// Reports the outcome of sending a snapshot. Appends to that member stay paused until this call, or until the member
  /// acknowledges the snapshot.
  package mutating func reportSnapshot(_ member: MemberID, succeeded: Bool) {
    core.reportSnapshot(member, succeeded: succeeded)
  }

  /// Updates the in-memory copy of the durable log. Call it after storing a `Ready`'s data, and after compaction.
  package mutating func changeStableLog<Result>(_ body: (inout StableLog) -> Result) -> Result {
    body(&core.log.stable)
  }

  // MARK: Output

  package var hasReady: Bool { hasNewState || hasLogToStore || hasMessages || hasResults }

  private var hasNewState: Bool {
    core.softState != lastSoftState || (core.hardState != lastHardState && !core.hardState.isEmpty)
  }
  private var hasLogToStore: Bool { core.log.hasNextUnstableSnapshot || core.log.hasNextUnstableEntries }
  private var hasMessages: Bool { !core.messages.isEmpty || !core.messagesAfterAppend.isEmpty }
  private var hasResults: Bool { core.log.hasNextCommitted(allowUnstable: allowsUnstable) || !core.readStates.isEmpty }

  /// Returns the pending work. A later `Ready` does not repeat any of it.
  package mutating func ready() -> Ready {
    var ready = Ready()
    if core.softState != lastSoftState {
      ready.softState = core.softState
      lastSoftState = core.softState
    }
    let hardState = core.hardState
    ready.entries = core.log.nextUnstableEntries
    ready.mustSync =
      !ready.entries.isEmpty || hardState.term != lastHardState.term || hardState.vote != lastHardState.vote
    if hardState != lastHardState {
      if !hardState.isEmpty { ready.hardState = hardState }
      lastHardState = hardState
    }
    ready.snapshot = core.log.nextUnstableSnapshot
    ready.committedEntries = core.log.nextCommitted(allowUnstable: allowsUnstable)
    swap(&ready.readStates, &core.readStates)
    swap(&ready.messages, &core.messages)
    swap(&ready.messagesAfterAppend, &core.messagesAfterAppend)
    if ready.hasAppend, let stored = core.storageAppendResponse(snapshot: ready.snapshot) {
      ready.messagesAfterAppend.append(stored)
    }
    if !ready.committedEntries.isEmpty {
      ready.messagesAfterApply = [
        Message(.storageApplyResponse, to: core.id, from: core.id, entries: ready.committedEntries)
      ]
    }
    core.log.acceptUnstable()
    core.log.acceptApplying(ready.committedEntries, allowUnstable: allowsUnstable)
    return ready
  }

  /// Delivers the messages in `ready` that this member sent to itself. Call it after all the work in `ready` is done,
  /// and only if `asyncStorageWrites` is off.
  package mutating func advance(_ ready: Ready) {
    for message in ready.messagesAfterAppend + ready.messagesAfterApply where message.to == core.id {
      try? core.step(message)
    }
  }

  private var allowsUnstable: Bool { !core.options.asyncStorageWrites }
}

// MARK: Inspection

extension RawNode {
  package var id: MemberID { core.id }
  package var hardState: HardState { core.hardState }
  package var softState: SoftState { core.softState }
  package var isLeader: Bool { core.role == .leader }
  /// Whether a membership change may be pending, or the configuration is joint. While this is true, a leader replaces
  /// further proposed changes with no-op entries.
  package var isChangingMembers: Bool {
    core.pendingChangeIndex > core.log.applied || core.tracker.configuration.isJoint
  }
  /// On a leader, the ticks since it last sent heartbeats. Otherwise, the ticks since the election timer restarted.
  package var elapsedTicks: Int { isLeader ? core.heartbeatElapsed : core.electionElapsed }
  package var transferee: MemberID { core.transferee }
  package var configuration: Configuration { core.tracker.configuration }
  package var log: RaftLog { core.log }
  /// The replication progress of each member; meaningful only on the leader.
  package var progress: [(member: MemberID, progress: Progress)] {
    core.tracker.ids.compactMap { id in core.tracker[id].map { (id, $0) } }
  }

  /// Overrides the randomized election timeout, for tests. It holds until the role or the term changes.
  package mutating func setElectionTimeout(_ ticks: Int) { core.electionTimeout = ticks }
}

extension RaftCore {
  /// Builds the message that the caller passes to `step` once the pending writes are on disk. The message has the last
  /// entry's term as well as its index, so that Raft ignores it if that entry has been overwritten by then.
  func storageAppendResponse(snapshot: Snapshot?) -> Message? {
    guard log.hasUnstable || snapshot != nil else { return nil }
    var message = Message(.storageAppendResponse, to: id, from: id, term: term)
    if log.hasUnstable {
      message.index = log.last.index
      message.logTerm = log.last.term
    }
    message.snapshot = snapshot.map { Snapshot(metadata: $0.metadata) }
    return message
  }
}

import Raft

// The simulated Ready loop, on a disk and links that can fail. `RaftMember` follows the same rules.
extension Simulation {
  func start(_ node: SimulatedNode) throws(Violation) {
    let log: StableLog
    do throws(SimulatedDisk.Failure) { log = try node.disk.stableLog() } catch {
      // The disk is corrupt: the member refuses to start, and is replaced by an empty one with a new ID.
      counts[.bitFlip] += 1
      trace.note(now, "\(node.id) finds its disk \(error)")
      return wipe(node)
    }
    do {
      try node.start(from: log, plan: plan)
    } catch {
      throw Violation(.consistency, "\(node.id) cannot start from its own disk: \(error)")
    }
    schedule(.tick(node: node.id, epoch: node.epoch), after: random.int(in: 0...node.tick))
    try checker.started(node)
    try checker.observe(node, nodes)
  }

  func tick(_ node: SimulatedNode) throws(Violation) {
    node.process?.raft.tick()
    try drain(node)
  }

  func campaign(_ node: SimulatedNode) throws(Violation) {
    guard node.leader == 0 else { return }
    trace.note(now, "\(node.id) campaigns without waiting")
    node.process?.raft.campaign()
    try drain(node)
  }

  /// Handles a closed connection: reports the peer as unreachable, and campaigns early if the peer was the leader and
  /// seems to be dead.
  func connectionLost(_ node: SimulatedNode, peer: UInt64) throws(Violation) {
    node.process?.raft.reportUnreachable(MemberID(rawValue: peer))
    if node.leader == peer, !self.node(peer).isUp || random.chance(20) {
      trace.note(now, "\(node.id) gives its leader \(peer) up")
      counts[.forgetLeader] += 1
      node.process?.raft.forgetLeader()
      schedule(.campaign(node: node.id, epoch: node.epoch), after: random.int(in: 0...50_000))
    }
    try drain(node)
  }

  func propose(_ node: SimulatedNode, _ command: Command) throws(Violation) {
    do throws(RaftError) {
      try node.process?.raft.propose([command.bytes])
    } catch {
      refuse(node.writes.removeValue(forKey: command.session)?.attempt, client: Int(command.session))
    }
    try drain(node)
  }

  func read(_ node: SimulatedNode, context: UInt64) throws(Violation) {
    node.process?.raft.readIndex(context: context.littleEndianBytes)
    try drain(node)
  }

  /// Lets the client retry soon, because its proposal was dropped.
  private func refuse(_ attempt: Int?, client: Int) {
    if let attempt {
      schedule(.clientTimeout(client: client, attempt: attempt), after: .milliseconds(random.int(in: 10...80)))
    }
  }

  func deliver(_ message: Message, connection: Int) throws(Violation) {
    let node = node(message.to.rawValue)
    let arrives = node.isUp && network.isOpen(from: message.from.rawValue, to: node.id, connection: connection)
    if message.kind == .snapshot { reportSnapshot(message, succeeded: arrives) }
    guard arrives else { return }
    trace.note(now, "\(node.id) receives \(message.summary)")
    try step(node, message)
    try drain(node)
  }

  private func reportSnapshot(_ message: Message, succeeded: Bool) {
    let sender = node(message.from.rawValue)
    let report = Event.snapshotReport(
      node: sender.id, epoch: sender.epoch, member: message.to.rawValue, succeeded: succeeded)
    schedule(report, after: random.int(in: 500...5000))
  }

  func snapshotReported(_ node: SimulatedNode, member: UInt64, succeeded: Bool) throws(Violation) {
    node.process?.raft.reportSnapshot(MemberID(rawValue: member), succeeded: succeeded)
    try drain(node)
  }

  private func step(_ node: SimulatedNode, _ message: Message) throws(Violation) {
    do throws(RaftError) {
      try node.process?.raft.step(message)
    } catch {
      switch error {
      case .proposalDropped, .unknownMember: break
      default: throw Violation(.consistency, "\(node.id) refuses \(message.summary): \(error)")
      }
    }
    try checker.observe(node, nodes)
  }

  /// Processes the member's `Ready`s until it has none left.
  func drain(_ node: SimulatedNode) throws(Violation) {
    try checker.observe(node, nodes)
    while node.process?.hasReady == true, node.isAsynchronous || node.outstanding == nil,
      let ready = node.process?.raft.ready()
    {
      if let state = ready.softState {
        trace.note(now, "\(node.id) is \(state.role) in term \(node.term), leader \(state.leader)")
      }
      // Sometimes retry early, as after a split vote, instead of waiting for a full election timeout.
      if ready.softState?.role == .candidate || ready.softState?.role == .preCandidate, random.chance(50) {
        schedule(.campaign(node: node.id, epoch: node.epoch), after: random.int(in: 50_000...150_000))
      }
      if ready.softState?.role == .leader { tellClients(of: node) }
      node.readsToServe += ready.readStates
      serveReads(node)
      for message in ready.messages { try send(node, message) }
      let write = DiskWrite(hardState: ready.hardState, snapshot: ready.snapshot, entries: ready.entries)
      if node.isAsynchronous {
        if ready.hasAppend { try append(node, write, messages: ready.messagesAfterAppend) }
        if !ready.committedEntries.isEmpty {
          node.applies.append(.init(entries: ready.committedEntries, messages: ready.messagesAfterApply))
          beginApply(node)
        }
      } else {
        node.outstanding = ready
        try append(node, write, messages: ready.messagesAfterAppend.filter { $0.to != node.memberID })
      }
    }
  }

  /// Sends a message, or holds it until its term is durable. Otherwise, after a crash, this member could act in the
  /// same term again with a different log.
  func send(_ node: SimulatedNode, _ message: Message) throws(Violation) {
    if message.to == node.memberID { return try step(node, message) }
    if message.isBoundToTerm, message.term > node.disk.synced.hardState.term {
      node.held.append(message)
    } else {
      try release(node, message)
    }
  }

  private func release(_ node: SimulatedNode, _ message: Message) throws(Violation) {
    try checker.released(message, by: node)
    let target = message.to.rawValue
    guard target >= 1, target <= nodes.count else { return }
    let arrivals = network.send(from: node.id, to: target, at: now) { counts[$0] += 1 }
    if arrivals.isEmpty, message.kind == .snapshot { reportSnapshot(message, succeeded: false) }
    for arrival in arrivals { queue.schedule(.deliver(message, connection: arrival.connection), at: arrival.time) }
  }

  // MARK: The disk

  func append(_ node: SimulatedNode, _ write: DiskWrite, messages: [Message]) throws(Violation) {
    try checker.wrote(write, node)
    node.disk.write(write)
    node.appends.append(.init(write: write, messages: messages))
    beginSync(node)
    if node.crashesAtNextWrite {
      node.crashesAtNextWrite = false
      // The delay is random, so that the crash falls sometimes before the sync and sometimes after it.
      schedule(.powerFailure(node: node.id, epoch: node.epoch), after: random.int(in: 0...plan.sync.upperBound))
    }
  }

  /// Starts a sync unless one is running. Writes that are queued during a sync go into the next one.
  private func beginSync(_ node: SimulatedNode) {
    guard node.disk.syncing == nil, !node.disk.unsynced.isEmpty else { return }
    node.disk.beginSync()
    let stall = max(0, node.stallUntil - now)
    schedule(.synced(node: node.id, epoch: node.epoch), after: stall + random.int(in: plan.sync))
  }

  func syncEnded(_ node: SimulatedNode) throws(Violation) {
    guard node.disk.syncing != nil else { return }
    if node.failsNextSync {
      // A failed sync is never retried: the process crashes, and the next start sees what the disk kept.
      counts[.syncFailure] += 1
      trace.note(now, "a sync of \(node.id) fails")
      return crashForAWhile(node)
    }
    let count = node.disk.endSync().count
    let done = node.appends.prefix(count)
    node.appends.removeFirst(count)
    beginSync(node)
    for job in done { try becameDurable(node, job) }
    let released = node.held.filter { $0.term <= node.disk.synced.hardState.term }
    node.held.removeAll { $0.term <= node.disk.synced.hardState.term }
    for message in released { try release(node, message) }
    try drain(node)
  }

  private func becameDurable(_ node: SimulatedNode, _ job: SimulatedNode.AppendJob) throws(Violation) {
    node.process?.raft.changeStableLog {
      if let snapshot = job.write.snapshot { $0.restore(snapshot) }
      $0.append(job.write.entries)
      if let compaction = job.write.compaction {
        if compaction.snapshot.metadata.index > $0.snapshot?.metadata.index ?? 0 { $0.snapshot = compaction.snapshot }
        $0.compact(through: compaction.through)
      }
    }
    if let snapshot = job.write.snapshot, snapshot.metadata.index > node.appliedIndex {
      counts[.snapshotInstalled] += 1
      trace.note(now, "\(node.id) installs the snapshot of \(snapshot.metadata.index)")
      node.adopt(snapshot)
      try checker.installed(snapshot, node)
    }
    for message in job.messages { try send(node, message) }
    if job.write.compaction == nil, let ready = node.outstanding {
      node.outstanding = nil
      try apply(node, ready.committedEntries)
      node.process?.raft.advance(ready)
    }
  }
}

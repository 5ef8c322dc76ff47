import ClusterModel
import NIOConcurrencyHelpers
import Sockets
import VolumeStorage

/// Performs one transfer of a standby group's data, from the primary to the standby node.
struct ReplicaSender: Sendable {
  enum Method: Equatable {
    /// Send from a point-in-time copy.
    case copy(maxFreeze: Duration)
    /// Send the data while it is being written. The result is not a usable replica; it only shortens the next transfer.
    case live
    /// Send the original data, after the containers that write to it have stopped.
    case stopped
  }

  struct Outcome: Sendable {
    var isFenced = false
    var frozenFor = Duration.zero
    /// The size of the files that rsync had to compare; nil when it did not run.
    var changedBytes: Int64?
    var sizeBytes: Int64 = 0
    /// See `ReplicaCheck.Difference`.
    var namesOnlyOnDisk: [String] = []
    /// Whether no copy was sent, because a standby server has the data.
    var isStreamed = false
  }

  /// Thrown if the point-in-time copy would need a longer freeze or more disk space. No data was sent.
  struct CopyFailure: Error {
    var error: WarrenError
  }

  struct Options: Sendable {
    /// The slice of the unchanged files that this copy also verifies. See `VerificationLog`.
    var slice: Range<Double>?
    /// Whether to verify at idle priority, because nothing waits for the result.
    var isIdle = false
    /// Whether this is the final transfer, which runs after the containers that write to the data have stopped.
    var isFinal = false
    /// Whether the machine is shutting down. Like a final transfer, this one must leave the standby with everything.
    var isAtShutdown = false
  }

  /// The state of one copy, once the receiver has answered `begin`.
  private struct Session: Sendable {
    let link: ReplicationLink
    let token: UInt64?
    let isFenced: Bool
    let writers: WriterHealth
    let check: ReplicaCheck
  }

  private static let filesInMessage = 2000
  private static let reasonWait = Duration.seconds(2)

  let plan: StandbyPlan
  let peers: PeerChannel
  let source: any ReplicaSource
  let store: ReplicaStore
  let isFenced: @Sendable (StandbyPlan) async -> Bool
  let report: FetchReport
  var options = Options()
  var writers: @Sendable () async -> WriterHealth = { .atRest }

  /// Sends the copy. No container is frozen until the receiver has said that it is ready.
  func send(_ method: Method) async throws -> Outcome {
    try Rsync.requireProgram()
    return try await ReplicationLink.run(over: try await connect(for: .replication)) { link in
      let isFenced = plan.isTemporary ? false : await isFenced(plan)
      var answer = try await link.ask(.begin(epoch: plan.epoch, generation: plan.generation, dataIDs: plan.dataIDs))
      if case .streams(let tail) = answer {
        let streamed = Outcome(isFenced: isFenced, isStreamed: true)
        guard options.isFinal || options.isAtShutdown else { return streamed }
        if let tail, try await finishStream(at: tail, isFenced: isFenced, link) { return streamed }
        answer = try await link.ask(.copyAnyway)
      }
      guard case .ready(let token, let checks, let isUrgent) = answer else { throw ReplicationMessage.unexpected }
      guard checks == true else {
        throw WarrenError(.unimplemented, "the standby's node is too old to verify a copy; upgrade Warren there")
      }
      let originals = try await locate()
      let behindCopies = method == .live || method == .stopped ? [:] : originals
      let check = ReplicaCheck(link: link, store: store, originals: behindCopies, isAtRest: options.isFinal)
      let session = Session(link: link, token: token, isFenced: isFenced, writers: await writers(), check: check)
      return try await ThreadPriority.$isUrgent.withValue(isUrgent == true) {
        guard case .copy(let maxFreeze) = method else { return try await send(originals, method, session) }
        return try await withCopy(of: originals, maxFreeze: maxFreeze) { try await send($0, method, session) }
      }
    }
  }

  /// Sends the files of a stopped database that are not in its log.
  /// - Returns: false if the standby server lacks some of that log.
  private func finishStream(at tail: StandbyTail, isFenced: Bool, _ link: ReplicationLink) async throws -> Bool {
    guard plan.volumes.count == 1, let volume = try await locate()[tail.directory.dataID] else { return false }
    let found = try? await onOwnThread { () -> (UnloggedFiles, [UnloggedFiles.Entry])? in
      guard try tail.history(in: volume) == .same else { return nil }
      let files = UnloggedFiles(of: try PostgresData(tail.directory, in: volume))
      return (files, try files.all())
    }
    guard let (files, entries) = found else { return false }
    for batch in UnloggedFiles.batches(of: entries) {
      try await link.tell(.carry(try await onOwnThread { try batch.map { try files.read($0.entry, at: $0.offset) } }))
    }
    try await link.tell(.finish(isFenced: isFenced))
    return true
  }

  private func connect(for purpose: PeerHandshake.Purpose) async throws -> PeerConnection {
    guard let receiver = plan.standbyNode else {
      throw WarrenError(.failedPrecondition, "no node can take the standby; see: warren volume list")
    }
    return try await peers.connect(to: receiver, in: plan, for: purpose)
  }

  private func locate() async throws -> [String: OriginalData] {
    var originals: [String: OriginalData] = [:]
    for volume in plan.volumes where volume.shared == nil {
      do { originals[volume.dataID] = try await source.locate(CopiedData(volume)) } catch let error as WarrenError {
        // Skip a missing volume that has never had data. This plan may be outdated, so the receiver checks that too.
        guard error.code == .dataLoss, !volume.hasData else { throw error }
      }
    }
    return originals
  }

  private func withCopy(
    of originals: [String: OriginalData], maxFreeze: Duration,
    _ body: @Sendable ([String: OriginalData]) async throws -> Outcome
  ) async throws -> Outcome {
    let result = NIOLockedValueBox<Outcome?>(nil)
    do {
      try await source.withStandbyCopy(of: originals, maxFreeze: maxFreeze) { copy in
        result.withLockedValue { $0 = Outcome() }
        try await Task.sleep(for: TreeScan.copySettleTime)
        var trees: [String: OriginalData] = [:]
        for (id, path) in copy.paths {
          trees[id] = OriginalData(ownPath: path, name: originals[id]?.name ?? id, identity: originals[id]?.identity)
        }
        var outcome = try await body(trees)
        outcome.frozenFor = copy.frozenFor
        result.withLockedValue { $0 = outcome }
      }
    } catch let error as WarrenError where result.withLockedValue({ $0 == nil }) {
      guard error.code == .deadlineExceeded || error.code == .resourceExhausted else { throw error }
      let remedy = error.code == .deadlineExceeded ? "raise --max-freeze" : "free some space"
      throw CopyFailure(
        error: WarrenError(error.code, "\(error.message); \(remedy), or keep the data on XFS, which has reflinks"))
    }
    return result.withLockedValue { $0 } ?? Outcome()
  }

  private func send(_ trees: [String: OriginalData], _ method: Method, _ session: Session) async throws -> Outcome {
    let link = session.link
    let token = session.token
    let sent = try await store.sent(of: plan.id, token: token)
    var scans: [String: TreeScan] = [:]
    for (id, tree) in trees {
      let isLive = method == .live || method == .stopped
      scans[id] = try await TreeScan.run(on: tree, id: id, isLive: isLive, sent: sent, slice: options.slice)
    }
    var fingerprints = scans.values.reduce(into: Set<UInt64>()) { $0.formUnion($1.fingerprints) }
    let changed = scans.filter(\.value.isChanged)
    let isUnchanged = changed.isEmpty && fingerprints == sent
    let next = (isUnchanged ? token : nil) ?? UInt64.random(in: 0..<1 << 53)
    if !isUnchanged {
      // First drop the changed files from the index, so that the index is still correct if the transfer fails.
      try await store.save(SentIndex(fingerprints.intersection(sent), token: next, or: token), of: plan.id)
    }
    let total = changed.values.map(\.changedBytes).reduce(0, &+)
    var done: Int64 = 0
    for (id, scan) in changed {
      guard let tree = trees[id] else { continue }
      try await report(done, total)
      let isComplete = try await transfer(tree, id: id, scan, mayChange: method == .live, link) { [done] in
        try await report(min(done &+ $0, total), total)
      }
      if !isComplete { fingerprints.subtract(scan.fingerprints.subtracting(sent)) }
      done &+= scan.changedBytes
    }
    let difference = try await compare(trees, scans, mayChange: method == .live, session.check)
    fingerprints.subtract(difference.fingerprints)
    // With `.live`, differences are expected and are no error. The next pass sends those files again.
    if !difference.names.isEmpty, method != .live {
      try await store.save(SentIndex(fingerprints.intersection(sent), token: next, or: token), of: plan.id)
      throw difference
    }
    for id in trees.keys {
      if let base = store.syncBase(of: id) { try await link.tell(.syncBase(id: id, base: base)) }
    }
    let sizes = method == .live ? nil : scans.mapValues(\.allocatedBytes)
    let identities = trees.compactMapValues(\.identity)
    // Look again, because damage that the copy has caught may have ended its writer only since.
    let health = max(session.writers, await writers())
    try await link.tell(
      .commit(sizes: sizes, identities: identities, isFenced: session.isFenced, token: next, writers: health))
    if !isUnchanged { try await store.save(SentIndex(fingerprints, token: next), of: plan.id) }
    return Outcome(
      isFenced: session.isFenced, changedBytes: changed.isEmpty ? nil : total,
      sizeBytes: scans.values.map(\.allocatedBytes).reduce(0, &+), namesOnlyOnDisk: difference.namesOnlyOnDisk)
  }

  private func compare(
    _ trees: [String: OriginalData], _ scans: [String: TreeScan], mayChange: Bool, _ check: ReplicaCheck
  ) async throws -> ReplicaCheck.Difference {
    var difference = ReplicaCheck.Difference()
    for (id, tree) in trees {
      for batch in scans[id]?.batches(isIdle: options.isIdle, mayChange: mayChange) ?? [] {
        try await check.compare(batch, of: tree, id: id, adding: &difference)
      }
    }
    difference.names.sort()
    return difference
  }

  /// - Returns: false when some files could not be sent.
  private func transfer(
    _ tree: OriginalData, id: String, _ scan: TreeScan, mayChange: Bool, _ link: ReplicationLink,
    progress: @escaping @Sendable (Int64) async throws -> Void
  ) async throws -> Bool {
    let first = try await runRsync(tree, id: id, scan, mayChange: mayChange, link, progress: progress)
    guard let second = first.secondRun else { return first.isComplete }
    // A `--sparse` run can leave stale bytes (see `Rsync.makesHoles`), so run rsync again on the changed files.
    return try await runRsync(tree, id: id, second, mayChange: mayChange, link) { _ in
      try await progress(scan.changedBytes)
    }.isComplete
  }

  private func runRsync(
    _ tree: OriginalData, id: String, _ scan: TreeScan, mayChange: Bool, _ link: ReplicationLink,
    progress: @escaping @Sendable (Int64) async throws -> Void
  ) async throws -> (isComplete: Bool, secondRun: TreeScan?) {
    try await link.tell(.volume(id: id, sizeBytes: scan.allocatedBytes))
    for start in stride(from: 0, to: scan.files.count, by: Self.filesInMessage) {
      try await link.tell(.files(list: Array(scan.files[start...].prefix(Self.filesInMessage))))
    }
    let bandwidth = options.isFinal ? nil : plan.policy.bandwidth
    // Do not offer a block transfer if there is a bandwidth limit, because only rsync can enforce the limit.
    let offersBlocks = bandwidth == nil && BlockTransfer.isAvailable
    let answer = try await link.ask(.transfer(mayChange: mayChange, blocks: offersBlocks))
    guard case .accepted(let rsync, let ticket, let usesBlocks) = answer else { throw ReplicationMessage.unexpected }
    let connection = try await connect(for: .files)
    defer { connection.socket.shutDown() }
    try await connection.send(Array(ticket.utf8))
    let socket = connection.socket.descriptor
    let blocks = BlockSender(of: tree, over: connection)
    let isComplete: Bool
    do {
      connection.socket.setTimeout(seconds: Rsync.timeoutSeconds)
      let done = usesBlocks == true ? try await blocks.run(progress: progress) : 0
      connection.socket.setTimeout(seconds: 0)
      isComplete = try await rsync.send(tree, over: socket, mayChange: mayChange, bandwidth: bandwidth) {
        try await progress(done &+ $0)
      }
    } catch {
      // If the receiver closed the connection, give its error message time to arrive over `link`. That message explains
      // the failure better than this connection error.
      if (error as? WarrenError)?.code == .unavailable { try await Task.sleep(for: Self.reasonWait) }
      throw error
    }
    guard case .done = try await link.receive() else { throw ReplicationMessage.unexpected }
    return (isComplete, rsync.makesHoles ? scan.withoutHoles(except: blocks.finishedFiles) : nil)
  }
}

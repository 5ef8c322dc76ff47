import ClusterModel
import Glibc
import Logging
import Sockets
import VolumeStorage

/// The standby's side of one standby server. It reports to the primary's node twice a second, and from each answer
/// decides whether a server begins, goes on or ends. `StandbyRunner` performs that. See docs/design/wal.md.
actor WALFollower {
  private static let tick = Duration.milliseconds(500)
  /// The primary's first commits wait for the stream.
  private static let startTick = Duration.milliseconds(100)
  /// How often the logs are compared while the primary is stopped, and a missing image is looked for.
  private static let slowInterval = Duration.seconds(5)
  /// How long a server may make no progress before copies take over, beside the time to replay its own log.
  private static let patience = Duration.seconds(30)
  private static let slowestReplayBytesPerSecond = 8 << 20
  private static let longestLag = Duration.seconds(30)
  /// Streaming for this long resets the back-off.
  private static let stableAfter = Duration.seconds(60)
  private static let mostStarts = 3

  let runner: StandbyRunner
  private let environment: StandbyRunner.Environment
  private var plan: StandbyPlan
  private var primary = PrimaryReport(state: .busy)
  /// How often the container was started since the server last streamed.
  private var starts = 0
  /// The server is ended if it has made no progress by then.
  private var deadline: Duration?
  private var comparedAt = Duration.zero
  /// The time of the last copy on which no server could start.
  private var rejectedBase: NodeTime?
  private var retryAt = Duration.zero
  private var backoff = ExponentialBackoff(.seconds(5)...(.seconds(3600)))
  /// Until then, copies wait for an attempt to start on the data that this node had as the primary.
  private var seedDeadline: Duration
  private var isPreparing = false
  private var isDaemonStopping = false
  private var needsRestart = false
  /// Why no server streams. Nil if one does, or if no database runs.
  private(set) var problem: WALProblem?

  init(_ plan: StandbyPlan, _ environment: StandbyRunner.Environment) throws {
    let runner = try StandbyRunner(plan, environment)
    seedDeadline = plan.seeds.isEmpty || runner.directory.hasCopy ? .zero : NodeTime.now.uptime + Self.patience
    self.runner = runner
    self.plan = plan
    self.environment = environment
  }

  var takesCopies: Bool {
    get async { await runner.server == nil && !isPreparing && NodeTime.now.uptime >= seedDeadline }
  }

  private var isPromoting: Bool { get async { await runner.isPromoting || plan.isPromoting } }

  func follow(_ plan: StandbyPlan, shares: Int) async {
    self.plan = plan
    await runner.follow(plan, shares: shares)
  }

  /// Runs until it is cancelled, and then removes the container. The replica keeps its server.
  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await self.repeating { try await self.relay() } }
      await repeating { try await self.converse() }
    }
    try? await Task { try await runner.stop() }.value
  }

  /// Waits until the primary's commits no longer wait for this node.
  func expectStop() async {
    isDaemonStopping = true
    let end = NodeTime.now.uptime + CommitMode.patience
    while primary.waits, NodeTime.now.uptime < end, (try? await Task.sleep(for: .milliseconds(20))) != nil {}
  }

  private func repeating(_ work: @Sendable () async throws -> Void) async {
    repeat {
      do { try await work() } catch {
        environment.logger.debug("wal.link-ended", metadata: ["group": "\(plan.id)", "error": "\(error)"])
      }
    } while (try? await Task.sleep(for: Self.tick)) != nil
  }

  private func relay() async throws {
    let listener = try runner.container.listen()
    defer { listener.shutDown() }
    while true {
      let client = try await onOwnThread { try listener.accept() }
      _ = fcntl(client.descriptor, F_SETFD, FD_CLOEXEC)
      // The server would otherwise connect five times a second.
      while primary.server == nil { try await Task.sleep(for: .milliseconds(20)) }
      guard let history = try? await runner.relay(client), !history.isShared, await !isPromoting else { continue }
      let cause = history == .gone ? "has removed log that its standby lacks" : "has other data than its standby"
      try await end(WALProblem(text: "the server \(cause); a new standby server follows"), after: history)
    }
  }

  private func note(_ problem: WALProblem?) {
    if let problem, problem != self.problem {
      let metadata: Logger.Metadata = [
        "group": "\(plan.id)", "error": "\(problem.text)", "detail": "\(problem.detail)",
      ]
      environment.logger.warning("wal.not-streaming", metadata: metadata)
    }
    self.problem = problem
  }
}

// The conversation with the primary's node.
extension WALFollower {
  private func converse() async throws {
    defer {
      primary = PrimaryReport(state: .busy, waits: primary.waits)
      deadline = nil
    }
    let connection = try await environment.peers.connect(to: plan.primary, in: plan, for: .wal)
    try await ReplicationLink.run(over: connection) { link in
      while true { try await Task.sleep(for: try await self.report(over: link)) }
    }
  }

  /// - Returns: the pause before the next report.
  private func report(over link: ReplicationLink) async throws -> Duration {
    let server = await runner.server
    let base = runner.directory.base?.time
    let hasStreamed = server?.hasStreamed == true
    var report = StandbyReport(epoch: plan.epoch, takesCopies: await takesCopies)
    report.wantsBase = primary.server != nil && (base == nil || base == rejectedBase) && NodeTime.now.uptime >= retryAt
    report.counts = hasStreamed && !isDaemonStopping && !needsRestart
    // A node without such a server is out of sync, and need not store that.
    report.commits = hasStreamed ? server?.commits : primary.commits.flatMap { $0.isInSync ? nil : $0 }
    report.settingsVersion = server == nil ? nil : await runner.settingsVersion
    report.tail = try? await tailToCompare(of: server)
    let askedAt = NodeTime.now
    guard case .primary(let answer) = try await link.ask(.standby(report)) else { throw ReplicationMessage.unexpected }
    let before = exchange(&primary, with: answer)
    if case .refusing = before.state, answer.state != before.state { problem = nil }
    do {
      if server != nil {
        try await runner.take(answer, askedAt: askedAt)
        try await tend(hasMoved: answer.position != nil && answer.position != before.position)
      } else if await !isPromoting {
        try await beginServer(on: report.tail, ofCopy: base)
      }
    } catch {
      try Task.checkCancellation()
      let detail = environment.store.explain(error).message
      note(error as? WALProblem ?? WALProblem(text: "the standby server cannot start", detail: detail))
      return Self.tick * 2
    }
    // The primary's commits wait until it hears that its claim is stored.
    if answer.commits != before.commits { return .zero }
    let isStarting = answer.state == .busy && answer.waits || answer.server != nil && before.server == nil
    return isStarting ? Self.startTick : Self.tick
  }

  private func tailToCompare(of server: ReplicaServer?) async throws -> StandbyTail? {
    let now = NodeTime.now.uptime
    if let server {
      guard primary.state == .absent, now - comparedAt >= Self.slowInterval else { return nil }
      comparedAt = now
      return try await runner.tail(at: server.primary.directory)
    }
    guard let place = primary.server?.directory, now >= retryAt, !environment.jobs.isBusy(plan.id) else { return nil }
    if now < seedDeadline {
      let tail = try? await onOwnThread { [directory = runner.directory, seed = plan.seeds[place.dataID]] in
        try seed.flatMap { try directory.data(at: place, in: $0) }?.tail()
      }
      if tail == nil { seedDeadline = .zero }
      return tail.map { StandbyTail(directory: place, tail: $0) }
    }
    guard let base = runner.directory.base, base.time != rejectedBase else { return nil }
    // A copy from before the writers were healthy may hold half a database.
    let isReady = plan.group.readyGeneration.map { base.contents.generation >= $0 } == true
    if isReady, plan.describes(base.contents), let tail = try? await runner.tail(at: place) { return tail }
    rejectedBase = base.time
    return nil
  }
}

// The server's beginning and end.
extension WALFollower {
  /// - Parameter time: identifies the copy whose tail was compared.
  private func beginServer(on tail: StandbyTail?, ofCopy time: NodeTime?) async throws {
    if case .refusing(let text) = primary.state {
      seedDeadline = .zero
      return note(text.isEmpty ? nil : WALProblem(text: text))
    }
    if primary.state == .absent { note(nil) }
    guard let following = primary.server else { return }
    problem = problem ?? .starting
    guard tail?.directory == following.directory, let history = primary.history else { return }
    let seed = runner.directory.hasCopy ? nil : plan.seeds[following.directory.dataID]
    seedDeadline = .zero
    guard history.isShared else {
      rejectedBase = time
      return delayNextAttempt()
    }
    isPreparing = true
    defer { isPreparing = false }
    guard await runner.container.hasImage(of: following) else {
      retryAt = NodeTime.now.uptime + Self.slowInterval
      throw WALProblem(text: "the standby's node lacks the server's image; see: warren image list")
    }
    delayNextAttempt()
    try await runner.begin(following: following, onCopyOf: time, or: seed)
    starts = 0
    deadline = nil
    needsRestart = false
  }

  private func delayNextAttempt() { retryAt = NodeTime.now.uptime + backoff.next() }

  private func tend(hasMoved: Bool) async throws {
    guard await !isPromoting, let server = await runner.server else { return }
    let isLate = try await isLate(server, hasMoved: hasMoved)
    switch primary.state {
    case .refusing(let text): try await end(text.isEmpty ? nil : WALProblem(text: text))
    case .serving(let following) where following.directory != server.primary.directory:
      try await end(WALProblem(text: "the server has a new data directory; a new standby server follows"))
    case .serving where isLate && problem ?? .starting != .starting: try await end(problem)
    case .serving where isLate:
      let text = "its standby server does not stream; use an image that can be one, or set 'wal: false'"
      try await end(WALProblem(text: text, detail: await runner.container.complaint()))
    case .serving(let following): try await keepRunning(following: following)
    case .absent where isLate || primary.history?.isShared == false && primary.writers <= .atRest:
      try await end(nil, after: primary.history)
    case .absent: note(nil)
    case .busy: break
    }
  }

  /// Whether the server has been behind for too long. A primary that starts or fails may be damaged, so that time does
  /// not count.
  private func isLate(_ server: ReplicaServer, hasMoved: Bool) async throws -> Bool {
    let isCurrent = primary.lag(of: server).map { $0 < CommitMode.patience } == true
    if hasMoved || isCurrent || primary.state == .busy || primary.state == .absent && primary.writers > .atRest {
      deadline = nil
      return false
    }
    if let deadline { return NodeTime.now.uptime > deadline }
    let bytes = try? await onOwnThread { [directory = runner.directory] in
      try directory.data(at: server.primary.directory).logBytes()
    }
    deadline = NodeTime.now.uptime + Self.patience + .seconds((bytes ?? 0) / Self.slowestReplayBytesPerSecond)
    return false
  }

  private func keepRunning(following: PostgresServer) async throws {
    guard let spec = plan.group.server, !isDaemonStopping else { return }
    guard try await onOwnThread({ [directory = runner.directory] in directory.hasRoomForLog }) else {
      try await runner.stop()
      throw WALProblem(text: "the disk of the standby's node has no room for the log; free some space")
    }
    if let started = await runner.started {
      if runner.container.isRunning {
        // An update reaches the standby only while the primary serves, and this node has its image.
        let hasNewImage = started.primary != following && spec.spec.container.image == following.image
        needsRestart = started.spec != spec || hasNewImage ? await runner.container.hasImage(of: following) : false
        guard needsRestart, !primary.waits else { return noteLag() }
      } else {
        let problem = WALProblem(text: "its standby server has ended", detail: await runner.container.complaint())
        guard starts < Self.mostStarts else { return try await end(problem) }
        note(problem)
      }
    }
    try await runner.start(following: following)
    needsRestart = false
    starts += 1
  }

  private func noteLag() {
    guard let lag = primary.replayLag else { return }
    if lag > Self.longestLag {
      return note(WALProblem(text: "its standby server lags; check the link between the nodes, and that node's disk"))
    }
    starts = 0
    note(nil)
    if NodeTime.now.uptime > retryAt + Self.stableAfter { backoff.reset() }
  }

  private func end(_ problem: WALProblem?, after history: WALTail.History? = nil) async throws {
    note(problem)
    // A server that has never streamed would probably fail again.
    if await runner.server?.hasStreamed == false { delayNextAttempt() }
    try await runner.end(isDiverged: history == .differs)
  }
}

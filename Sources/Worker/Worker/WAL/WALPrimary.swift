import ClusterModel
import Foundation
import Logging
import NIOConcurrencyHelpers
import Sockets
import VolumeStorage

/// The primary's side of one standby server. It watches the database, carries its log to the standby's node, and
/// performs what `CommitMode` decides. See docs/design/wal.md.
actor WALPrimary {
  struct Environment: Sendable {
    var copies: DataCopier
    /// See `LeaseReconciler.isFenced`.
    var isFenced: @Sendable (StandbyPlan) async -> Bool
    var writers: @Sendable (StandbyPlan) async -> WriterHealth
    /// Sent when `settings` has changed.
    var settingChanges: ChangeSignal
    /// Sent while there is an `unsentClaim`.
    var claims: ChangeSignal
    var logger: Logger
  }

  private static let tick = Duration.milliseconds(500)
  /// While a server starts, it is not known yet whether its commits wait.
  private static let startTick = Duration.milliseconds(50)
  /// A server logs each connection that it refuses.
  private static let refusedTick = Duration.seconds(10)
  /// How long a stopping server may wait for the standby.
  private static let stopWait = Duration.seconds(2)
  /// How long commits may wait while the probe fails. A failing disk has caused a failover by then.
  private static let longestBlindness = Duration.seconds(30)
  private static let surveyInterval = Duration.seconds(10)

  private let environment: Environment
  private(set) var plan: StandbyPlan
  private var mode = CommitMode(counter: UInt64(clamping: (NodeTime.now.date - .epoch).nanoseconds / 1000))
  private var finding = PrimaryProbe.Finding.busy(nil)
  private var lookedAt = NodeTime.now.uptime
  private var stream: (socket: Socket, progress: NIOLockedValueBox<StreamProgress>)?
  private var standby: StandbyReport?
  /// For how long a running server has had no acknowledgement.
  private var silence = Duration.zero
  private var shutDownAt: Duration?
  private var proof: (attempt: Int, task: Task<Void, Never>)?
  private var fencedGeneration: UInt64?
  private var isDaemonStopping = false
  /// How many servers share this node's budget for kept log.
  private var shares = 1
  /// Until the disk was seen, the most is kept, because a server removes log with its first checkpoint.
  private var keptMegabytes = PostgresSettings.mostKeptMegabytes {
    didSet { if keptMegabytes != oldValue { environment.settingChanges.send() } }
  }
  private var surveyAt = Duration.zero
  /// See `ReplicaStatus`.
  private(set) var asyncReason = ""
  private(set) var notKept: [String] = []

  init(_ plan: StandbyPlan, _ environment: Environment) {
    self.plan = plan
    self.environment = environment
    mode.follow(generation: plan.generation, waitsForStandby: plan.group.waitsForStandby)
  }

  var waits: Bool { mode.waits }
  var settings: String { PostgresSettings.ofPrimary(waits: mode.waits, keptMegabytes: keptMegabytes) }
  /// The claim that the leader lacks.
  var unsentClaim: CommitState? { mode.claim == plan.group.commits || plan.isPromoting ? nil : mode.claim }

  private var server: PrimaryProbe.Server? { if case .serving(let server) = finding { server } else { nil } }
  private var progress: StreamProgress? { stream?.progress.withLockedValue { $0 } }

  func follow(_ plan: StandbyPlan, shares: Int) {
    if plan.standbyNode != self.plan.standbyNode {
      endStream()
      standby = nil
    }
    self.plan = plan
    self.shares = shares
    change {
      $0.follow(generation: plan.generation, waitsForStandby: plan.group.waitsForStandby)
      $0.note(stored: plan.group.commits)
    }
  }

  func note(stored: CommitState) { change { $0.note(stored: stored) } }

  func expectStop() {
    isDaemonStopping = true
    leave(because: "its node's daemon is stopping", isFault: false)
  }

  func run() async {
    var probe = PrimaryProbe(copies: environment.copies)
    repeat {
      finding = await probe.look(at: plan)
      if case .absent(isWritten: true) = finding, await environment.writers(plan) == .healthy {
        let problem = "no PostgreSQL server runs on the data; start it, or remove 'wal' from the standby of other data"
        finding = .refusing(plan.policy.wal.isRequired ? problem : "", isCertain: false)
      }
      if fencedGeneration != plan.generation, case let plan = plan, await environment.isFenced(plan) {
        fencedGeneration = plan.generation
      }
      await judge()
      await survey()
      if unsentClaim != nil { environment.claims.send() }
    } while (try? await Task.sleep(for: pause)) != nil
    probe.end()
    endStream()
    proof?.task.cancel()
  }

  private var pause: Duration {
    switch finding {
    case .busy(.some), .absent(isWritten: true): mode.waits ? Self.startTick : Self.tick
    case .refusing: mode.waits ? Self.tick : Self.refusedTick
    default: Self.tick
    }
  }

  private func judge() async {
    let now = NodeTime.now.uptime
    // A look lasts as long as the server is frozen, which is not the standby's fault.
    let elapsed = min(now - exchange(&lookedAt, with: now), Self.tick * 2)
    switch finding {
    case .absent: silence = .zero
    case .busy(let postmaster?):
      silence = .zero
      if postmaster.status == .stopping { await limitStop(of: postmaster) }
    case .busy(nil):
      silence = min(silence + elapsed, progress?.acknowledgedAt.map { now - $0 } ?? Self.longestBlindness)
      if silence >= Self.longestBlindness { leave(because: "its node cannot see the server", isFault: true) }
    case .refusing(let problem, let isCertain):
      silence += elapsed
      guard isCertain || silence >= CommitMode.patience else { return }
      leave(because: problem, isFault: true)
      endStream()
      keptMegabytes = 0
      surveyAt = .zero
    case .serving(let server):
      shutDownAt = nil
      stream?.progress.withLockedValue { $0.note(primaryAt: server.position, time: server.askedAt) }
      silence = min(silence + elapsed, progress?.acknowledgedAt.map { now - $0 } ?? CommitMode.patience)
      steer(server, now: now)
    }
  }

  private func steer(_ server: PrimaryProbe.Server, now: Duration) {
    if !server.commitsWait {
      asyncReason = "the server's synchronous_commit is off or local; set it to on"
      return leave(because: asyncReason, isFault: true)
    }
    if mode.phase == .inSync, !server.waitsForStandby {
      return leave(because: WALProblem.settingIsIgnored.text, isFault: true)
    }
    if silence >= CommitMode.patience {
      return leave(because: "its standby did not acknowledge for 3s; check that node and the link", isFault: true)
    }
    let isCaughtUp = progress?.replayed.time.map { now - $0 < CommitMode.patience } == true
    if isCaughtUp, standby?.counts == true, fencedGeneration == plan.generation, plan.group.roundTrip != nil,
      !isDaemonStopping
    {
      change { $0.begin(now: now) }
    }
    guard mode.phase == .proving, proof?.attempt != mode.attempt else { return }
    proof?.task.cancel()
    proof = (mode.attempt, Task { [attempt = mode.attempt] in await prove(attempt, on: server) })
  }

  private func prove(_ attempt: Int, on server: PrimaryProbe.Server) async {
    do {
      let position = try await onOwnThread { try server.positionAfterBarrier() }
      while mode.attempt == attempt, mode.phase == .proving {
        // A standby that cannot replay the log would acknowledge it all the same.
        if let progress, min(progress.flushed.position, progress.replayed.position) >= position {
          asyncReason = ""
          return change { $0.noteProof(of: attempt) }
        }
        try await Task.sleep(for: Self.startTick)
      }
    } catch {
      guard mode.attempt == attempt else { return }
      leave(because: (error as? WALProblem)?.text ?? "the server did not finish a checkpoint", isFault: true)
    }
  }

  private func leave(because reason: String, isFault: Bool) {
    if [.proving, .inSync].contains(mode.phase) { asyncReason = reason }
    change { $0.leave(isFault: isFault, now: NodeTime.now.uptime) }
  }

  private func change(_ step: (inout CommitMode) -> Void) {
    let before = mode
    step(&mode)
    if mode.waits != before.waits { environment.settingChanges.send() }
    if mode.claim != before.claim { environment.claims.send() }
    guard mode.phase != before.phase else { return }
    var metadata: Logger.Metadata = ["group": "\(plan.id)", "state": "\(mode.phase)"]
    if mode.phase == .leaving { metadata["reason"] = "\(asyncReason)" }
    environment.logger.notice("wal.commits", metadata: metadata)
  }

  /// A server that shuts down waits until its standby has all log, or the connection closes.
  private func limitStop(of postmaster: Postmaster) async {
    let now = NodeTime.now.uptime
    if shutDownAt == nil, (try? await onOwnThread { postmaster.data.isShutDown }) == true { shutDownAt = now }
    let waitingSince = [shutDownAt, progress?.heardAt].compactMap(\.self).min() ?? now
    if now - waitingSince > Self.stopWait { endStream() }
  }

  private func endStream() { stream.take()?.socket.shutDown() }

  private func survey() async {
    guard let data = server?.data, NodeTime.now.uptime >= surveyAt else { return }
    surveyAt = NodeTime.now.uptime + Self.surveyInterval
    let found = try? await onOwnThread { [shares] in
      (room: try data.keptMegabytes(sharedBy: shares), losses: try UnloggedFiles(of: data).losses())
    }
    guard let found else { return }
    notKept = found.losses
    // Each change reloads the server's settings, so small ones are left out.
    if !(keptMegabytes * 9 / 10...keptMegabytes * 5 / 4).contains(found.room) { keptMegabytes = found.room }
  }
}

// What the standby's node asks for.
extension WALPrimary {
  func answer(_ report: StandbyReport) async -> PrimaryReport {
    standby = report
    if !report.counts { leave(because: "its standby server is not running", isFault: false) }
    change { $0.note(stored: report.commits) }
    let plan = plan
    var answer = PrimaryReport(state: state, generation: plan.generation, isFenced: fencedGeneration == plan.generation)
    let now = NodeTime.now.uptime
    answer.position = progress?.replayed.position
    answer.flushLag = progress?.flushed.time.map { now - $0 }
    answer.replayLag = progress?.replayed.time.map { now - $0 }
    answer.writers = await environment.writers(plan)
    if let tail = report.tail, answer.state != .busy { answer.history = try? await history(of: tail) }
    if let server {
      answer.settingsVersion = server.settings.hashValue
      if let version = report.settingsVersion, version != answer.settingsVersion {
        answer.settings = try? await onOwnThread {
          try server.settings.map { try UnloggedFiles(of: server.data).read($0) }
        }
      }
    }
    answer.commits = mode.claim
    answer.waits = mode.waits
    return answer
  }

  private var state: PrimaryReport.State {
    switch finding {
    case .absent: .absent
    case .serving(let server) where NodeTime.now.uptime - lookedAt < CommitMode.patience: .serving(server.description)
    case .refusing(let problem, let isCertain) where isCertain || !mode.waits: .refusing(problem)
    default: .busy
    }
  }

  private func history(of standby: StandbyTail) async throws -> WALTail.History {
    guard let record = plan.volumes.first(where: { $0.dataID == standby.directory.dataID }) else { return .differs }
    let volume = try await environment.copies.locate(CopiedData(record))
    return try await onOwnThread { try standby.history(in: volume) }
  }

  /// Carries the standby server's connection, if the two logs have one history. The server trusts its loopback
  /// interface, so this node writes the startup message itself, and admits only requests for the log.
  func relay(_ connection: PeerConnection) async throws {
    let standby = try JSONDecoder().decode(StandbyTail.self, from: Data(try await connection.receive(atMost: 4096)))
    guard let server, server.description.directory == standby.directory else { return }
    let node = plan.standbyNode
    // Connect first. The history is then that of this server, or the connection is dead.
    let (socket, history) = try await onOwnThread {
      (try PostgresSession.connect(to: server.postmaster), try server.data.history(of: standby.tail))
    }
    try await connection.send(Array(try JSONEncoder().encode(history)))
    guard history.isShared, node == plan.standbyNode else { return }
    endStream()
    let progress = NIOLockedValueBox(StreamProgress(now: NodeTime.now.uptime))
    stream = (socket, progress)
    defer { if stream?.socket === socket { stream = nil } }
    try await PostgresRelay(client: connection.socket, server: socket).run { request in
      if request.type == nil { return .startup(user: server.user, as: PostgresSettings.standbyName) }
      if let (flushed, replayed) = request.positions {
        progress.withLockedValue { $0.note(flushed: flushed, replayed: replayed, now: NodeTime.now.uptime) }
      }
      if request.isFeedback { return nil }
      guard request.onlyReadsLog else { throw PostgresRequest.refusal }
      return request
    }
  }
}

extension StandbyTail {
  /// Compares the tail with a primary's volume, whose server need not run. Blocks.
  func history(in volume: OriginalData) throws -> WALTail.History {
    guard let data = try PostgresData(filling: volume, at: directory) else { return .gone }
    return try data.history(of: tail)
  }
}

package import ClusterModel
package import ClusterStore
import DataRules
package import Logging
package import ManagerCore
import Metrics
import NodeMembership
import Orchestration
package import Protection
import ServiceLifecycle

/// The leader's end of all worker sessions. Each leadership has its own dispatcher.
///
/// - Assignments: the dispatcher watches the store and projects it to each node's desired state (`NodeState`). A
///   session gets the complete state first and then changes; `WorkerSession` tracks what it was sent.
/// - Reports: task statuses from all workers are queued and committed in batches (`ReportQueue`).
/// - Liveness: when a session ends, the node gets a grace period, and is marked down unless its worker returns in time.
///   If no worker has a session, all are marked down together, since the leader may be the one cut off.
///
/// Remote workers reach the dispatcher through `WorkerSessionService`, which handles gRPC and heartbeats. A worker in
/// the leader's own process calls it directly. Sessions and grace periods live only in memory, so an idle cluster
/// writes nothing, and a new leader gives every worker a fresh grace period.
///
/// The protocol is described in docs/design/worker-sessions.md.
package actor Dispatcher {
  /// Stores the results of a node's backups, and returns once they are durable.
  package typealias ReportBackups = @Sendable ([BackupRecord], NodeID) async throws -> Void

  let store: ClusterStore
  /// The Raft term that this dispatcher serves. Task statuses are stored, and nodes are marked down, only in this term,
  /// so a deposed leader cannot do either.
  let term: UInt64?
  let clock: any Clock<Duration>
  let downAfter: Duration
  let logger: Logger
  let loops: LoopContext
  let grantor: LeaderGrantor?
  let sealer: SecretSealer
  package nonisolated let reportBackups: ReportBackups

  private let sessionCount = Gauge(label: "warren_worker_sessions")
  private var recordedCount = 0
  var sessions: [NodeID: WorkerSession] = [:] {
    // Naming `oldValue` here would make each change of a session copy the whole dictionary.
    didSet {
      guard sessions.count != recordedCount else { return }
      recordedCount = sessions.count
      sessionCount.record(recordedCount)
    }
  }
  package var connectedNodes: Set<NodeID> { Set(sessions.keys) }
  /// The running grace periods of nodes whose worker has no session.
  var absences: [NodeID: Absence] = [:]
  /// Node registrations that could not be stored when the session opened, because the Raft log had no disk space.
  private(set) var postponed: [NodeID: Registration] = [:]
  var reports = ReportQueue()
  /// Serializes the decisions to mark nodes down.
  let decisions = TurnQueue()
  private let stateTurns = TurnQueue()

  private var lastNumber: UInt64 = 0
  private var isStopped = false
  private let events: AsyncStream<Event>
  private let eventSink: AsyncStream<Event>.Continuation

  struct Absence: Sendable {
    /// Identifies this absence, so that a timer left over from the node's earlier absence has no effect.
    let number: UInt64
    let grace: Duration
  }

  struct Registration {
    let node: ClusterNode
    let isHere: Bool
    let isManager: Bool?
  }

  enum Event: Sendable {
    case registrationPostponed(NodeID)
    case sessionEnded(NodeID, number: UInt64)
    case absent(NodeID, Absence)
  }

  /// - Parameters:
  ///   - term: the Raft term of the leadership that this dispatcher serves; nil if leadership never changes.
  ///   - clock: times the grace periods of absent workers.
  ///   - downAfter: how long a worker may be away before its node counts as down.
  package init(
    store: ClusterStore, term: UInt64? = nil, clock: any Clock<Duration> = .continuous,
    downAfter: Duration = .seconds(10),
    sealer: SecretSealer = .unavailable, grantor: LeaderGrantor? = nil, failures: LoopFailures = LoopFailures(),
    reportBackups: @escaping ReportBackups = { _, _ in }, logger: Logger
  ) {
    self.reportBackups = reportBackups
    self.grantor = grantor
    self.sealer = sealer
    self.store = store
    self.term = term
    self.clock = clock
    self.downAfter = downAfter
    self.logger = logger
    loops = LoopContext(store: store, term: term, clock: clock, failures: failures, logger: logger)
    (events, eventSink) = AsyncStream.makeStream()
  }

  /// Registers the node and streams its desired state: the complete state first, then changes.
  package func openSession(
    node: ClusterNode, isHere: Bool = true, isManager: Bool? = nil,
    silence: @escaping @Sendable () -> Duration = { .zero }
  ) async throws -> AsyncThrowingStream<Assignment, any Error> {
    let stream = try await admitSession(node: node, isHere: isHere, isManager: isManager, silence: silence)
    await sendState(of: node.id)
    return stream
  }

  /// Sends the complete state to a session that `admitSession` has opened.
  ///
  /// That is most of a session's cost, and after a change of leader all workers come at once. So they take turns, and
  /// further sessions are admitted in between. Otherwise workers would give up in the queue, and join it again forever.
  func sendState(of node: NodeID) async {
    let turn = await stateTurns.enter()
    defer { turn.leave() }
    if sessions[node]?.awaitsState == true { sessions[node]?.sendAll(store.view, of: node) }
  }

  /// Registers the node and opens its session, whose stream is empty until `sendState`.
  ///
  /// The new session replaces any that the node already has.
  /// - Parameters:
  ///   - isHere: whether the worker runs on this machine. Only such a worker may add its node to the store; a remote
  ///     one must have been admitted, and not removed since.
  ///   - isManager: whether the session's certificate has the manager role; nil without a certificate.
  ///   - silence: called when the session ends, and returns how long the worker had been silent by then. That time is
  ///     deducted from the node's grace period.
  /// - Throws: `invalidArgument` when the node's id or labels are not valid, `failedPrecondition` when the node is not
  ///   in the cluster, or the store's error.
  func admitSession(
    node: ClusterNode, isHere: Bool, isManager: Bool?, silence: @escaping @Sendable () -> Duration
  ) async throws -> AsyncThrowingStream<Assignment, any Error> {
    // Repeat if the node is down afterwards: a pending write may have marked it down after `register` saw it as ready.
    do {
      repeat {
        try await register(node, isHere: isHere, isManager: isManager)
      } while store.view.node(node.id)?.state == .down
    } catch let error as WarrenError where error.code == .resourceExhausted && store.view.node(node.id) != nil {
      // Open the session anyway: logs and commands need it, above all when the disk is full.
      logger.warning("node.registration-postponed", metadata: ["node": "\(node.id)", "reason": "\(error)"])
      postponed[node.id] = Registration(node: node, isHere: isHere, isManager: isManager)
      eventSink.yield(.registrationPostponed(node.id))
    }
    try checkRunning()
    // Check the role again, since it may have changed after the certificate was checked. A role change ends the node's
    // open session to notify the node, but this session was not open yet.
    if let isManager, store.view.node(node.id)?.isManager == !isManager {
      throw WarrenError(
        .unavailable, "Node \(node.id) has another role now. Renew its certificate, and open a session with that.")
    }
    let number = nextNumber()
    let (stream, continuation) = WorkerSession.Stream.makeStream(
      bufferingPolicy: .bufferingOldest(WorkerSession.unreadLimit))
    let id = node.id
    let eventSink = eventSink
    continuation.onTermination = { _ in eventSink.yield(.sessionEnded(id, number: number)) }
    var session = WorkerSession(number: number, continuation: continuation, silence: silence) {
      [sealer, logger] value, view in
      do { return try sealer.credentials(value, in: view) ?? sealer.open(value, in: view) } catch {
        logger.error("secret.not-opened", metadata: ["value": "\(value)", "node": "\(id)", "error": "\(error)"])
        return nil
      }
    }
    session.sealer = sealer
    session.age = Stopwatch(clock)
    session.awaitsState = true
    session.toldUntil = store.view.index
    let isFirst = sessions.isEmpty
    let older = sessions.updateValue(session, forKey: id)
    absences[id] = nil
    if isFirst { expectOthers() }
    older?.end(
      WarrenError(
        .cancelled,
        "Another session of node \(id) took over. If another machine has a copy of its data directory, empty that copy and let the machine join."
      ))
    logger.info("session.opened", metadata: ["node": "\(id)", "session": "\(number)"])
    return stream
  }

  /// Stores changes to the node that its worker reports during a session.
  /// - Parameter isHere: as for `openSession`.
  /// - Throws: `failedPrecondition` when the node has no session or is no longer in the cluster, or the store's error.
  package func update(node: ClusterNode, isHere: Bool = true) async throws {
    guard sessions[node.id] != nil else {
      throw WarrenError(.failedPrecondition, "Node \(node.id) has no session here. Open one.")
    }
    try await register(node, isHere: isHere)
  }

  private func register(_ node: ClusterNode, isHere: Bool, isManager: Bool? = nil) async throws {
    try checkRunning()
    try node.validate()
    try await store.updateBeforeMigration { transaction in
      let stored = transaction.view.node(node.id)
      if stored == nil,
        !isHere || node.keys.contains(where: { transaction.view.cluster?.removedKeys.contains($0) == true })
      {
        throw WarrenError(
          .failedPrecondition, "Node \(node.id) was removed from the cluster. To use it again, join it again.")
      }
      if let key = node.description.underlay?.publicKey, key != stored?.description.underlay?.publicKey,
        let other = transaction.view.nodes.first(where: { $0.description.underlay?.publicKey == key })
      {
        throw WarrenError(
          .failedPrecondition,
          "node \(node.id) has the WireGuard key of node \(other.id); remove security/mesh-key from its data directory, and restart it"
        )
      }
      var registered = NodeRegistration.arrived(node, stored: stored, hasManagerCertificate: isManager)
      registered.meta = stored?.meta ?? Meta()
      registered = ReturningNodes.noteReturn(of: registered, stored: stored, now: store.now())
      if registered != stored { try transaction.put(registered) }
      let view = transaction.view
      for other in ReturningNodes.expected(with: stored, among: view.nodes, tasks: view.tasks(onNode:), ties: view.ties)
      {
        try transaction.put(other)
      }
    }
    if let faults = node.faults, faults != store.view.node(node.id)?.faults ?? NodeFaults() {
      try await store.updateBeforeMigration { try NodeReports.record(faults, of: node.id, in: &$0) }
    }
    postponed[node.id] = nil
  }

  /// Retries a postponed registration until the node is registered or its session has ended.
  private func registerLater(_ id: NodeID) async {
    while (try? await clock.sleep(for: .seconds(2))) != nil, let waiting = postponed[id], sessions[id] != nil {
      try? await register(waiting.node, isHere: waiting.isHere, isManager: waiting.isManager)
    }
  }

  private func checkRunning() throws(WarrenError) {
    if isStopped {
      throw WarrenError(.unavailable, "This manager is shutting down. Open a session to another, or try again.")
    }
  }

  func nextNumber() -> UInt64 {
    lastNumber += 1
    return lastNumber
  }
}

extension Dispatcher: Service {
  /// Serves until cancelled or shut down. The sessions then end, but their nodes are not marked down.
  package func run() async throws {
    await withTaskCancellationOrGracefulShutdownHandler {
      await serve()
    } onCancelOrGracefulShutdown: { [eventSink] in
      eventSink.finish()
    }
  }

  private func serve() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await self.followStore() }
      for await event in events {
        switch event {
        case .registrationPostponed(let node): group.addTask { await self.registerLater(node) }
        case .sessionEnded(let node, let number): sessionEnded(node, number: number)
        case .absent(let node, let absence): group.addTask { await self.waitForReturn(of: node, absence) }
        }
      }
      stop()
      group.cancelAll()
    }
  }

  private func stop() {
    isStopped = true
    for session in sessions.values {
      session.end(WarrenError(.unavailable, "This manager is shutting down. Open a session to another, or try again."))
    }
    sessions = [:]
  }

  private func sessionEnded(_ node: NodeID, number: UInt64) {
    guard let session = sessions[node], session.number == number else { return }
    sessions[node] = nil
    let silence = session.silence()
    logger.info("session.ended", metadata: ["node": "\(node)", "session": "\(number)", "silent_for": "\(silence)"])
    noteAbsence(of: node, grace: isRestarting(node) ? usualGrace : max(downAfter - silence, .zero))
  }

  /// Starts or restarts the grace period of a node that has no session.
  func noteAbsence(of node: NodeID, grace: Duration) {
    let absence = Absence(number: nextNumber(), grace: grace)
    absences[node] = absence
    eventSink.yield(.absent(node, absence))
  }
}

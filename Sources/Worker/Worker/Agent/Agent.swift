package import ClusterModel
package import Logging
import ServiceLifecycle

/// The worker of a node: it keeps a session to a manager, and keeps the assigned tasks running.
///
/// - Assignments arrive on a `ManagerSession`: the node's complete desired state, then changes. The tasks' dependencies
///   (secrets, network records, plans) are written to the `Journal` and then given to the `NodeReconciler`s.
/// - Each task has a `TaskSupervisor`. It runs the pure `TaskMachine`, which decides on starts, health checks and
///   restarts, and journals the task's progress.
/// - To create a container, the reconcilers prepare its inputs in order, and the `ContainerRuntime` (the "engine")
///   creates it.
/// - Statuses return through the `ReportOutbox`, which keeps each task's newest status until a manager has stored it.
///
/// At startup the agent loads the journal, adopts the containers that still run, and removes leftovers. None of this
/// needs a manager: without a session tasks keep running and restarting, and only changes and reports wait. Containers
/// also outlive the agent itself. For the tasks that need a lease to run, see `LeaseReconciler`.
package actor Agent {
  package struct Configuration: Sendable {
    package var node: ClusterNode
    package var boot = BootID.current()
    /// The bounds of the exponential backoff between attempts to open a session.
    package var reconnectDelay: ClosedRange<Duration> = .milliseconds(100)...(.seconds(8))
    /// Returns the fraction of the backoff delay to wait, so that workers that lost the same manager do not all
    /// reconnect at once.
    package var jitter: @Sendable () -> Double = { .random(in: 0.5...1) }
    /// The intervals between health checks of the container engine, while it is healthy and while it is not. Nil
    /// disables the periodic checks; the engine is still checked before each session.
    package var engineLooks: (whileWell: Duration, whileIll: Duration)? = (.seconds(5), .seconds(1))
    /// The interval between sweeps for leftovers. With nil they run only at startup and when the engine reconnects.
    package var sweepInterval: Duration? = .seconds(600)
    /// How often the free space for images is checked; nil for never.
    package var diskInterval: Duration? = .seconds(10)

    package init(node: ClusterNode) { self.node = node }
  }

  let configuration: Configuration
  let runtime: any ContainerRuntime
  private let session: any ManagerSession
  let journal: Journal
  private let state: JournaledState
  let reconcilers: ReconcilerList
  let lifecycle: ContainerLifecycle
  let clock: any Clock<Duration>
  private let now: @Sendable () -> Timestamp
  let logger: Logger
  let outbox = ReportOutbox()

  var supervisors: [TaskID: TaskSupervisor] = [:]
  /// Whether startup recovery is complete. Until then the agent does not know which tasks run here.
  private(set) var hasRecovered = false
  /// Assignments that arrived during recovery. Their tasks are applied when it is complete.
  private var backlog: [Assignment] = []
  private var sessionSince: Timestamp?
  var hasSession: Bool { sessionSince != nil }
  /// Whether the worker is ready: its startup recovery is complete, and it has a session with a manager.
  package var isConnected: Bool { hasRecovered && hasSession }
  var engine = EngineState.unknown
  var diskPressure = ""
  var faults: NodeFaults?
  /// The node's description, including what the reconcilers have added.
  var description: NodeDescription
  /// Whether the machine is shutting down, in which case no task is supervised any more.
  var isShuttingDown = false
  /// The tasks that were on this node when it booted, and that have not begun to start since.
  var booting: Set<TaskID> = []
  /// The announced reboot, if any. It is set before `isShuttingDown`.
  var reboot: OrderedRestart?
  /// The node as it was last reported to a manager.
  private(set) var told: ClusterNode?

  package init(
    configuration: Configuration, runtime: any ContainerRuntime, reconcilers: ReconcilerList,
    session: any ManagerSession, journal: Journal, warnings: TaskWarnings = TaskWarnings(),
    clock: any Clock<Duration> = .continuous, now: @escaping @Sendable () -> Timestamp, logger: Logger
  ) {
    self.configuration = configuration
    self.runtime = runtime
    self.session = session
    self.journal = journal
    self.reconcilers = reconcilers
    state = JournaledState(journal, clock: clock, logger: logger)
    lifecycle = ContainerLifecycle(runtime: runtime, reconcilers: reconcilers, warnings: warnings, logger: logger)
    description = configuration.node.description
    self.clock = clock
    self.now = now
    self.logger = logger
  }

  /// Returns the id of the task's current container and the task's state, for operations such as logs and exec.
  /// - Throws: `notFound` when this node has no such task, or `unavailable` until recovery is complete.
  package func container(of task: TaskID) throws -> (id: String, state: TaskState) {
    let status = try status(of: task)
    return (status.containerID, status.state)
  }

  func status(of task: TaskID) throws(WarrenError) -> TaskStatus {
    guard let supervisor = supervisors[task] else { throw missing(task) }
    return latestStatus(of: supervisor)
  }

  func latestStatus(of supervisor: TaskSupervisor) -> TaskStatus {
    outbox.latest(of: supervisor.id) ?? supervisor.firstStatus
  }

  /// All tasks on this node, including ended tasks, each in the version that was first assigned.
  var tasks: [ClusterTask] { supervisors.values.map(\.firstTask) }

  var runningTasks: [ClusterTask] { latestTasks.filter { $0.status.state == .running } }

  package var latestTasks: [ClusterTask] {
    supervisors.values.map { supervisor in
      var task = supervisor.firstTask
      task.status = latestStatus(of: supervisor)
      return task
    }
  }

  /// Returns the running container whose network namespace the task should join. The container belongs to the service
  /// named in `networkOf`. The replica in the task's own slot is preferred, and then the lowest slot.
  private func networkOwner(for task: ClusterTask) -> TaskContainer? {
    let running = supervisors.values.compactMap { other -> TaskContainer? in
      let status = latestStatus(of: other)
      let fits =
        other.firstTask.serviceName.lowercased() == task.spec.networkOf.lowercased() && status.state == .running
      return fits && other.firstTask.run == nil ? TaskContainer(task: other.firstTask, attempt: status.attempt) : nil
    }
    let rank = { (other: TaskContainer) in
      (other.task.slot == task.slot ? 0 : other.task.slot, other.task.revision, other.id)
    }
    return running.min { rank($0) < rank($1) }
  }

  package func has(_ task: TaskID) -> Bool { supervisors[task] != nil }

  /// The error for a task that this node does not have, or has not recovered yet.
  func missing(_ task: TaskID) -> WarrenError {
    hasRecovered
      ? WarrenError(.notFound, "This node has no task \(task); look for it with 'warren task list'")
      : WarrenError(.unavailable, "This node is still recovering its tasks; try again")
  }

  /// Stops and forgets all tasks. Called when the node has been removed from the cluster.
  /// - Returns: whether all tasks were gone within `patience`.
  package func dismiss(within patience: Duration) async -> Bool {
    let pause = Duration.milliseconds(100)
    // Polling is enough: this takes a few rounds, and happens once in the life of a process.
    for _ in 0..<Int(patience / pause) {
      for supervisor in supervisors.values { supervisor.send(.forgotten) }
      if hasRecovered, supervisors.isEmpty {
        await reconcilers.leave()
        return true
      }
      do { try await clock.sleep(for: pause) } catch { return false }
    }
    return false
  }

  /// The images of the tasks that are here, ended ones included.
  package var images: Set<String> { Set(supervisors.values.map(image)) }

  /// The images of the tasks that have not ended, and the images that those tasks would roll back to.
  var neededImages: Set<String> {
    Set(supervisors.values.filter { $0.container != nil }.flatMap { [image(of: $0), $0.firstTask.rollbackImage] })
  }

  private func image(of supervisor: TaskSupervisor) -> String {
    let task = supervisor.firstTask
    let status = latestStatus(of: supervisor)
    return task.spec.container.image(pinnedTo: task.imageDigest.isEmpty ? status.imageDigest : task.imageDigest)
  }

  private func work() async throws {
    let (births, newborn) = AsyncStream<TaskSupervisor>.makeStream()
    try await firstToEnd(
      { try await self.live(births: newborn) },
      {
        await withDiscardingTaskGroup { tasks in
          for await supervisor in births {
            tasks.addTask {
              await supervisor.run()
              await self.ended(supervisor)
            }
          }
          tasks.cancelAll()
        }
      })
  }

  private func live(births: AsyncStream<TaskSupervisor>.Continuation) async throws {
    defer { births.finish() }
    await reconcilers.take(try await state.load())
    description = await reconcilers.describe(configuration.node.description)
    try await firstToEnd(
      {
        try await self.recover(births)
        await self.recovered(births)
        await self.reportEngine()
        await self.keepClean()
      },
      // Open the session without waiting for recovery, so that the manager can be told if the engine hangs.
      { await self.keepSession(births) },
      { await self.watchEngine() },
      {
        // `reconcilers.run` may return early, which would make `firstToEnd` cancel everything. So also await `retries`.
        async let retries: Void = self.state.retryWrites()
        await self.reconcilers.run()
        await retries
      })
  }

  /// A session that lasted longer than this resets the reconnect backoff.
  private static let lasting = Duration.seconds(1)

  private func keepSession(_ births: AsyncStream<TaskSupervisor>.Continuation) async {
    var backoff = ExponentialBackoff(configuration.reconnectDelay)
    while !Task.isCancelled {
      var loss: (any Error)?
      do { try await holdSession(births) } catch { loss = error }
      if Task.isCancelled { return }
      // Reset only after a long session. Otherwise a manager that drops sessions would be dialled ten times a second.
      if let since = sessionSince, now() - since > Self.lasting { backoff.reset() }
      sessionSince = nil
      var metadata: Logger.Metadata = ["node": "\(configuration.node.id)", "retry_in": "\(backoff.delay)"]
      if let loss { metadata["error"] = "\(loss)" }
      logger.warning(loss == nil ? "session.ended" : "session.lost", metadata: metadata)
      try? await clock.sleep(for: backoff.next() * configuration.jitter())
    }
  }

  private func holdSession(_ births: AsyncStream<TaskSupervisor>.Continuation) async throws {
    await lookAtEngine(within: Self.firstLook)
    let node = node
    let assignments = try await session.open(node)
    told = node
    logger.info("session.open", metadata: ["node": "\(configuration.node.id)"])
    try await follow(assignments, births)
  }

  private func recovered(_ births: AsyncStream<TaskSupervisor>.Continuation) {
    hasRecovered = true
    for assignment in backlog { apply(assignment, births) }
    backlog = []
  }

  /// Retries `body` with backoff until it succeeds. It is mostly used to wait for containerd to answer.
  func patiently<Result: Sendable>(_ body: @Sendable () async throws -> Result) async throws -> Result {
    var backoff = ExponentialBackoff(.milliseconds(50)...(.seconds(5)))
    while true {
      do { return try await body() } catch {
        try Task.checkCancellation()
        logger.warning("runtime.not-ready", metadata: ["error": "\(error)", "retry_in": "\(backoff.delay)"])
        try await clock.sleep(for: backoff.next())
      }
    }
  }

  private func follow(
    _ assignments: AsyncThrowingStream<Assignment, any Error>, _ births: AsyncStream<TaskSupervisor>.Continuation
  ) async throws {
    sessionSince = now()
    // The previous manager may have missed statuses, or failed before storing them.
    outbox.sendAllAgain()
    try await firstToEnd(
      { try await self.sendReports() },
      {
        for try await assignment in assignments {
          // Journal the secrets, network records and plans first, before any task that depends on them.
          await self.state.save(assignment)
          await self.reconcilers.take(assignment)
          await self.apply(assignment, births)
        }
      })
  }

  /// Reports the node's state to the manager if it has changed since the last report.
  func tellNode() async {
    let node = node
    guard hasSession, node != told else { return }
    do {
      try await session.update(node)
      told = node
    } catch {
      if !Task.isCancelled { logger.warning("session.node-not-told", metadata: ["error": "\(error)"]) }
    }
  }

  private func sendReports() async throws {
    for await _ in outbox.signals() {
      let updates = outbox.take()
      if updates.isEmpty { continue }
      do { try await session.report(configuration.node.id, updates) } catch {
        outbox.putBack(updates)
        // Keep the session if the manager's disk is full: requests for logs and commands still work over the session.
        guard (error as? WarrenError)?.code == .resourceExhausted else { throw error }
        try await clock.sleep(for: .seconds(1))
      }
    }
  }

  private func apply(_ assignment: Assignment, _ births: AsyncStream<TaskSupervisor>.Continuation) {
    guard hasRecovered else {
      if assignment.isComplete { backlog = [] }
      return backlog.append(assignment)
    }
    if assignment.isComplete {
      let wanted = Set(assignment.tasks.updated.map(\.id))
      for (id, supervisor) in supervisors where !wanted.contains(id) { supervisor.send(.forgotten) }
    }
    for task in assignment.tasks.updated { take(task, births) }
    for id in assignment.tasks.removed { supervisors[id]?.send(.forgotten) }
  }

  private func take(_ task: ClusterTask, _ births: AsyncStream<TaskSupervisor>.Continuation) {
    if let supervisor = supervisors[task.id] { return supervisor.send(.assigned(task)) }
    // The task has ended, and the manager keeps it only as history. This node must not run it again.
    if task.status.state.isTerminal { return }
    guard task.isMeantToRun else {
      var status = task.status
      status.state = .shutdown
      status.since = now()
      return outbox.addOnce(TaskStatusUpdate(taskID: task.id, status: status))
    }
    // After a restore, the task may be bound to outdated data. The manager sends the task again after verifying its
    // volume bindings.
    if task.awaitsVerification { return }
    watch(TaskRecord(assigned: task), found: nil, births)
    // A task that looks new can already have a `nextImage` to prefetch, if the journal was lost. `TaskMachine` reads
    // `nextImage` only from an `assigned` event, so send that event.
    if task.nextImage != nil { supervisors[task.id]?.send(.assigned(task)) }
  }

  func watch(_ record: TaskRecord, found: RuntimeContainer.State?, _ births: AsyncStream<TaskSupervisor>.Continuation) {
    let supervisor = TaskSupervisor(
      record, found: found,
      TaskSupervisor.Surroundings(
        runtime: runtime, lifecycle: lifecycle, journal: journal, boot: configuration.boot, clock: clock, now: now,
        report: { [outbox] in outbox.add($0) }, logger: logger,
        awaitPredecessors: { try await self.awaitPredecessors(of: $0, progress: $1) },
        awaitDependencies: { try await self.awaitDependencies(of: $0, progress: $1) },
        networkOwner: { await self.networkOwner(for: $0) }))
    supervisors[record.task.id] = supervisor
    if !isShuttingDown { births.yield(supervisor) }
  }

  private func ended(_ supervisor: TaskSupervisor) {
    guard !Task.isCancelled, !isShuttingDown else { return }
    supervisors[supervisor.id] = nil
    outbox.forget(supervisor.id)
  }
}

extension Agent: Service {
  /// Works until cancelled or shut down; containers are left running.
  package func run() async throws {
    try await cancelWhenGracefulShutdown { try await self.work() }
  }
}

package import ClusterModel
import Logging
import NIOConcurrencyHelpers

/// Runs one task's `TaskMachine` and performs its actions: it calls the runtime, sets timers, writes the journal and
/// queues reports.
///
/// Cancelling `run` leaves the container as it is. That is how the worker can stop without stopping its containers.
package final class TaskSupervisor: Sendable {
  struct Surroundings: Sendable {
    var runtime: any ContainerRuntime
    var lifecycle: ContainerLifecycle
    var journal: Journal
    var boot: BootID
    var clock: any Clock<Duration>
    var now: @Sendable () -> Timestamp
    var report: @Sendable (TaskStatusUpdate) -> Void
    var logger: Logger
    /// Waits until no container that is being stopped uses the task's data.
    var awaitPredecessors: @Sendable (ClusterTask, _ progress: @Sendable (String) -> Void) async throws -> Void
    /// Waits until the tasks that this one depends on are healthy, if the node has just booted.
    var awaitDependencies: @Sendable (ClusterTask, _ progress: @Sendable (String) -> Void) async throws -> Void
    /// The running container of this node whose network namespace the task is to join.
    var networkOwner: @Sendable (ClusterTask) async -> TaskContainer?
  }

  /// The background work that a later action has to wait for, or to cancel.
  private struct Jobs {
    var creation: Task<Void, Never>?
    /// The latest container removal. `TaskMachine` may ask to remove and then create, so a creation waits for this.
    var removal: Task<Void, Never>?
    /// The latest change to the published ports. The next change, a stop or a removal first cancels it and waits for
    /// it. So the last change wins, and no change takes effect after the container has ended.
    var publication: Task<Void, Never>?
    /// The retry of a journal write that failed.
    var backlog: Task<Void, Never>?
    var download: Task<Void, Never>?
  }

  package let id: TaskID
  var serviceName: String { record.task.serviceName }
  let stopped: StoppedTaskAccess
  private let record: TaskRecord
  /// Only functions that are not inlined into `run` touch it. Each copy would otherwise take room in that async frame,
  /// which lives as long as the task.
  private let machine: NIOLockedValueBox<TaskMachine>
  private let found: RuntimeContainer.State?
  private let around: Surroundings
  private let events: AsyncStream<TaskMachine.Event>
  private let mailbox: AsyncStream<TaskMachine.Event>.Continuation
  /// The container whose network namespace this task joined. Nil if none, or if a previous daemon started the task.
  private let joined = NIOLockedValueBox<String?>(nil)
  private let wasToldToStop = NIOLockedValueBox(false)

  init(_ record: TaskRecord, found: RuntimeContainer.State?, _ surroundings: Surroundings) {
    id = record.task.id
    self.record = record
    self.found = found
    around = surroundings
    stopped = StoppedTaskAccess(surroundings)
    (events, mailbox) = AsyncStream.makeStream()
    machine = NIOLockedValueBox(TaskMachine(record: record, boot: surroundings.boot))
  }

  /// The task's status when this supervisor was created. `ReportOutbox.latest` has the current one.
  var firstStatus: TaskStatus { record.status }
  var firstTask: ClusterTask { record.task }

  /// The id of the container that exists or is about to be created; nil once the task has ended.
  var container: String? { machine.withLockedValue { $0.phase == .ended ? nil : $0.container.id } }

  /// Whether the task has been told to stop. It is true once the event is sent, even before `TaskMachine` handles it.
  var isUnwanted: Bool { !record.task.isMeantToRun || wasToldToStop.withLockedValue { $0 } }

  package func send(_ event: TaskMachine.Event) {
    switch event {
    case .forgotten: wasToldToStop.withLockedValue { $0 = true }
    case .assigned(let task) where !task.isMeantToRun: wasToldToStop.withLockedValue { $0 = true }
    default: break
    }
    mailbox.yield(event)
  }

  /// Ends `run` and leaves the container as it is.
  func detach() { mailbox.finish() }

  /// Runs the task's state machine until the manager has forgotten the task, or until cancelled.
  package func run() async {
    mailbox.yield(.begin(found))
    around.lifecycle.warnings.setReceiver(of: id) { self.send($0) }
    defer { around.lifecycle.warnings.setReceiver(of: id, nil) }
    await withDiscardingTaskGroup { group in
      var jobs = Jobs()
      defer { for job in [jobs.creation, jobs.backlog, jobs.download] { job?.cancel() } }
      events: for await event in events {
        // Leave the loop if cancelled: events from cancelled work say nothing about the container's real state.
        guard (try? await stopped.suspend()) != nil else { break }
        defer { resumeFileAccess(after: jobs.removal) }
        let actions = handle(event)
        for action in actions {
          switch action {
          case .save:
            await end(jobs.backlog)
            // Before a container is created, started or scheduled, retry the journal write until it succeeds. In other
            // cases retry in the background: if the disk is full, a stop or a removal may be what frees space.
            let canWait =
              !actions.contains(where: \.runsSomething) || actions.contains(.stop) || actions.contains(.remove)
            let save = recordWriter()
            async let isSaved = save(canWait ? 1 : .max)
            if await !isSaved { jobs.backlog = Task { _ = await save(.max) } }
          case .removeFiles:
            let files = record.task.filesID
            await persistently("task.remove-files-failed") { try await self.around.runtime.removeFiles(of: files) }
          case .forget:
            await end(jobs.backlog)
            await forget()
            break events
          default: begin(action, &jobs, in: &group)
          }
        }
      }
      group.cancelAll()
    }
  }

  @inline(never)
  private func handle(_ event: TaskMachine.Event) -> [TaskMachine.Action] {
    let now = around.now()
    return machine.withLockedValue { $0.handle(event, now: now) }
  }

  @inline(never)
  private func resumeFileAccess(after removal: Task<Void, Never>?) {
    stopped.resume(with: machine.withLockedValue { $0 }, after: removal)
  }

  /// Returns a function that writes the record as it is now. `run` calls it in a child task, which frees the write's
  /// frames when it ends.
  @inline(never)
  private func recordWriter() -> @Sendable (_ tries: Int) async -> Bool {
    { [record = machine.withLockedValue { $0.record }] in await self.save(record, tries: $0) }
  }

  /// Begins an action that `run` does not wait for.
  @inline(never)
  private func begin(_ action: TaskMachine.Action, _ jobs: inout Jobs, in group: inout DiscardingTaskGroup) {
    let container = machine.withLockedValue { $0.container }
    switch action {
    case .save, .removeFiles, .forget: break
    case .report(let status): around.report(TaskStatusUpdate(taskID: id, status: status))
    case .create:
      let work = Task.releasingMemory { [before = jobs.removal] in
        await before?.value
        await self.create(container)
      }
      jobs.creation = work
      group.addTask { await work.waitForwardingCancellation() }
    case .cancelCreate: jobs.creation?.cancel()
    case .start(let isPublished): group.addTask { await self.start(container, isPublished: isPublished) }
    case .watch: group.addTask { await self.watch(container) }
    case .runPostStart: group.addTask { await self.runPostStart(container) }
    case .probe(let role, let check, let delay):
      group.addTask { await self.probe(container, role, check, after: delay) }
    case .publish(let isPublished):
      let work = Task.releasingMemory { [before = jobs.publication] in
        await self.end(before)
        await self.publish(container, isPublished)
      }
      jobs.publication = work
      group.addTask { await work.waitForwardingCancellation() }
    case .stop:
      group.addTask { [before = jobs.publication] in
        await self.end(before)
        await self.stop(container)
      }
    case .remove:
      let work = Task.releasingMemory { [before = jobs.publication] in
        await self.end(before)
        await self.remove(container)
      }
      jobs.removal = work
      group.addTask { await work.waitForwardingCancellation() }
    case .fetch(let request):
      jobs.download?.cancel()
      jobs.download = request.map { request in Task.releasingMemory { await self.fetch(request) } }
    case .wait(let delay):
      group.addTask {
        guard (try? await self.around.clock.sleep(for: delay)) != nil else { return }
        self.send(.timer)
      }
    }
  }

  private func save(_ record: TaskRecord, tries: Int) async -> Bool {
    guard await persistently("journal.write-failed", tries: tries, { try await self.around.journal.save(record) })
    else { return false }
    around.logger.trace(
      "journal.saved",
      metadata: ["task": "\(id)", "state": "\(record.status.state)", "started": "\(record.startedIn != nil)"])
    return true
  }

  private func create(_ container: TaskContainer) async {
    do {
      try await around.awaitPredecessors(container.task) { self.send(.progress($0)) }
      try await around.awaitDependencies(container.task) { self.send(.progress($0)) }
      let owner = try await awaitNetworkOwner(of: container.task)
      if owner == nil, case let name = container.task.spec.networkOf, !name.isEmpty {
        return send(.rejected(message: "service \(name), whose network it shares, does not run on this node"))
      }
      joined.withLockedValue { $0 = owner?.id }
      var request = ContainerRequest(container: container) { self.send(.progress($0)) }
      request.inputs.networkOwner = owner
      send(.created(try await around.lifecycle.create(request)))
    } catch {
      warn("task.create-failed", container, error)
      let event = await failure(error)
      await waitForRoom()
      send(event)
    }
  }

  /// Waits while the disk is full. Further attempts to start the container would fail, and reporting those failures
  /// would use up the space that remains for the Raft log.
  private func waitForRoom() async {
    while await around.runtime.isDiskFull() {
      send(.progress(Self.diskFullMessage))
      guard (try? await around.clock.sleep(for: .seconds(2))) != nil else { return }
    }
  }

  private static let diskFullMessage = "waiting for room on the node's disk; see: warren df"

  private func fetch(_ request: ImageRequest) async {
    await persistently("image.fetch-interrupted") { [self] in
      do {
        try await around.lifecycle.fetch(request, for: record.task.serviceID)
        send(.fetched(ImageFetch(request)))
      } catch  where !around.runtime.isAbsence(error) && !Task.isCancelled {
        send(.fetched(ImageFetch(request, failure: WarrenError.message(of: error))))
      }
    }
  }

  /// Waits for the container whose network namespace the task joins. Returns nil if the task needs none, or if none
  /// runs within two minutes.
  private func awaitNetworkOwner(of task: ClusterTask) async throws -> TaskContainer? {
    for _ in 0..<(task.spec.networkOf.isEmpty ? 0 : 600) {
      if let owner = await around.networkOwner(task) { return owner }
      send(.progress("waiting for \(task.spec.networkOf), whose network it shares"))
      try await around.clock.sleep(for: .milliseconds(200))
    }
    return nil
  }

  /// Stops a container that shares another container's network namespace, once that other container exits or is
  /// replaced. The namespace is then disconnected. The restart policy decides whether the task starts again.
  private func stopWithNetworkOwner(_ container: TaskContainer) async {
    var known = joined.withLockedValue { $0 }
    while (try? await around.clock.sleep(for: .seconds(1))) != nil {
      let owner = await around.networkOwner(container.task)?.id
      known = known ?? owner
      if owner == nil || owner != known {
        let reason = "stopped with \(container.task.spec.networkOf), whose network it shares"
        return send(.broken(attempt: container.attempt, cause: .other, reason: reason))
      }
    }
  }

  private func start(_ container: TaskContainer, isPublished: Bool) async {
    do {
      let pid = try await around.lifecycle.start(container, isPublished: isPublished)
      around.logger.info("task.started", metadata: metadata(container, ["pid": "\(pid)"]))
      send(.started(pid: pid))
    } catch {
      warn("task.start-failed", container, error)
      send(await failure(error))
    }
  }

  private func runPostStart(_ container: TaskContainer) async {
    await persistently("task.hook-interrupted") { [self] in
      let failure = try await around.lifecycle.run(container.task.spec.container.options.postStart, in: container)
      send(.postStartEnded(attempt: container.attempt, failure: failure))
    }
  }

  /// Converts an error from creating or starting a container into an event. An unreachable engine or a full disk gives
  /// `interrupted`, which does not count as a failure of the container.
  private func failure(_ error: any Error) async -> TaskMachine.Event {
    let message = WarrenError.message(of: error)
    if around.runtime.isUnsuitable(error) { return .rejected(message: message) }
    if await around.runtime.isDiskFull() { return .interrupted(message: "the node's disk is full; \(message)") }
    return around.runtime.isAbsence(error) ? .interrupted(message: message) : .failed(message: message)
  }

  private func watch(_ container: TaskContainer) async {
    let follower = container.task.spec.networkOf.isEmpty ? nil : Task { await stopWithNetworkOwner(container) }
    defer { follower?.cancel() }
    do {
      let exit = try await around.runtime.exit(of: container)
      around.logger.info(
        "task.exited", metadata: metadata(container, ["code": "\(exit.code)", "reason": "\(exit.reason)"]))
      send(.exited(exit))
    } catch {
      if Task.isCancelled { return }
      warn("task.lost", container, error)
      send(.exited(ExitStatus(code: -1, cause: .other, reason: WarrenError.message(of: error), at: around.now())))
    }
  }

  private func publish(_ container: TaskContainer, _ isPublished: Bool) async {
    if await persistently("task.publish-failed", { try await self.around.lifecycle.publish(container, isPublished) }) {
      around.logger.info(isPublished ? "task.ready" : "task.not-ready", metadata: metadata(container, [:]))
    }
  }

  private func end(_ work: Task<Void, Never>?) async {
    work?.cancel()
    await work?.value
  }

  private func probe(_ container: TaskContainer, _ role: Checkup.Role, _ check: HealthCheck, after delay: Duration)
    async
  {
    if delay > .zero, (try? await around.clock.sleep(for: delay)) == nil { return }
    var outcome: ProbeOutcome?
    do { outcome = try await around.runtime.probe(container, check, for: role) } catch {
      if Task.isCancelled { return }
      warn("task.probe-failed", container, error)
    }
    if let failure = outcome, !failure.isSuccess {
      outcome?.lastLines = await around.runtime.lastLines(of: id)
      around.logger.debug(
        "task.unwell", metadata: metadata(container, ["check": "\(role)", "output": "\(failure.output)"]))
    }
    send(.probed(role, attempt: container.attempt, outcome))
  }

  private func stop(_ container: TaskContainer) async {
    var backoff = ExponentialBackoff(Self.pauses)
    while !Task.isCancelled {
      do {
        return send(.stopped(try await around.lifecycle.stop(container)))
      } catch {
        if Task.isCancelled { return }
        warn("task.stop-failed", container, error)
        // If the engine is only unreachable, retry. Going on to the removal would kill the container without its grace
        // period.
        guard around.runtime.isAbsence(error) else { return send(.stopped(nil)) }
        try? await around.clock.sleep(for: backoff.next())
      }
    }
  }

  private func remove(_ container: TaskContainer) async {
    if await persistently("container.remove-failed", { try await self.around.lifecycle.remove(container) }) {
      send(.removed(lastLines: await around.runtime.lastLines(of: id)))
    }
  }

  private func forget() async {
    await persistently("task.forget-failed") {
      try await self.around.runtime.forget(self.id)
      try await self.around.journal.remove(self.id)
    }
  }

  /// The backoff between retries of steps that must succeed.
  private static let pauses: ClosedRange<Duration> = .milliseconds(100)...(.seconds(10))

  /// Retries a step that must succeed for the task to go on.
  /// - Returns: false if it was cancelled, or failed `tries` times.
  @discardableResult
  private func persistently(_ event: Logger.Message, tries: Int = .max, _ work: @Sendable () async throws -> Void) async
    -> Bool
  {
    var backoff = ExponentialBackoff(Self.pauses)
    var left = tries
    while !Task.isCancelled {
      left -= 1
      do {
        try await work()
        return true
      } catch {
        if Task.isCancelled { return false }
        around.logger.warning(event, metadata: ["task": "\(id)", "error": "\(error)"])
        if left == 0 { return false }
        try? await around.clock.sleep(for: backoff.next())
      }
    }
    return false
  }

  private func metadata(_ container: TaskContainer, _ more: Logger.Metadata) -> Logger.Metadata {
    more.merging(["task": "\(id)", "name": "\(container.task.displayName)", "attempt": "\(container.attempt)"]) {
      own, _ in own
    }
  }

  private func warn(_ event: Logger.Message, _ container: TaskContainer, _ error: any Error) {
    around.logger.warning(event, metadata: metadata(container, ["error": "\(error)"]))
  }
}

extension TaskMachine.Action {
  /// Whether the task's record must be journaled before this action. Otherwise a crash of the worker could leave a
  /// container that the journal does not know, or cause a container to be started too many times.
  fileprivate var runsSomething: Bool {
    switch self {
    case .create, .start, .wait: true
    default: false
    }
  }
}

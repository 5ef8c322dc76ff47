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
  let around: Surroundings
  private let events: AsyncStream<TaskMachine.Event>
  private let mailbox: AsyncStream<TaskMachine.Event>.Continuation
  /// The container whose network namespace this task joined. Nil if none, or if a previous daemon started the task.
  let joined = NIOLockedValueBox<String?>(nil)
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

  private func end(_ work: Task<Void, Never>?) async {
    work?.cancel()
    await work?.value
  }

  private func forget() async {
    await persistently("task.forget-failed") {
      try await self.around.runtime.forget(self.id)
      try await self.around.journal.remove(self.id)
    }
  }

  /// The backoff between retries of steps that must succeed.
  static let pauses: ClosedRange<Duration> = .milliseconds(100)...(.seconds(10))

  /// Retries a step that must succeed for the task to go on.
  /// - Returns: false if it was cancelled, or failed `tries` times.
  @discardableResult
  func persistently(_ event: Logger.Message, tries: Int = .max, _ work: @Sendable () async throws -> Void) async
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

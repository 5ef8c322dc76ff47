package import ClusterModel

/// The state machine of one task on its node. It does no I/O and reads no clock: it takes an event and returns actions,
/// whose outcomes come back as events. `TaskSupervisor` performs the actions.
///
/// - An attempt goes through `creating`, `starting`, `running`, perhaps `stopping`, and `removing`. The task then is
///   `waiting` for its next attempt, or has `ended`.
/// - At most one of `create`, `start`, `stop` and `remove` is in progress at any time, and a container is always
///   removed before the next attempt or the end.
/// - The record is saved before a process starts, and before its container is removed. After a crash, `begin` therefore
///   knows whether the process may have run, and counts each exit exactly once.
/// - The restart policy decides what follows an exit, except after a requested stop or restart. An unreachable engine
///   or a lost lease does not count as a failure either, unless the task is a run, which never starts twice.
package struct TaskMachine: Sendable {
  package enum Event: Sendable {
    /// The first event. After a restart of the worker it carries the state of the current attempt's container, if any.
    case begin(RuntimeContainer.State?)
    /// The manager has sent the task again, changed or not.
    indirect case assigned(ClusterTask)
    /// The manager does not know the task any more.
    case forgotten
    case progress(String)
    case created(CreatedContainer)
    case started(pid: Int)
    case exited(ExitStatus)
    /// The outcome of a health probe of the given attempt; nil if the probe could not be run.
    case probed(Checkup.Role, attempt: Int, ProbeOutcome?)
    /// The container must be stopped. The stop counts as a failure, whatever the exit code.
    case broken(attempt: Int, cause: ExitStatus.Cause, reason: String)
    case stopped(ExitStatus?)
    /// The container was removed. The event carries the last lines of its log.
    case removed(lastLines: [String] = [])
    case failed(message: String)
    /// This node can never run the task, so retrying is pointless.
    case rejected(message: String)
    /// The engine became unreachable or the disk was full while creating or starting the container. That is not the
    /// container's fault.
    case interrupted(message: String)
    case timer
    case fetched(ImageFetch)
    case postStartEnded(attempt: Int, failure: String?)
    case warning(String)
    /// The total number of this running container's processes that the kernel has killed for lack of memory.
    case memoryKills(Int, container: String)
  }

  package enum Action: Sendable, Equatable {
    /// Write the record to the journal before anything that follows.
    case save
    indirect case report(TaskStatus)
    case create
    case cancelCreate
    case start(isPublished: Bool)
    case watch
    case runPostStart
    case probe(Checkup.Role, HealthCheck, after: Duration)
    case publish(Bool)
    case stop
    case remove
    /// Remove the files that were kept across the task's attempts, before any later action.
    case removeFiles
    case wait(Duration)
    /// Prefetch the image of the task that will replace this task, and cancel any earlier fetch. Nil only cancels.
    case fetch(ImageRequest?)
    /// Delete the task's record, its logs and this state machine.
    case forget
  }

  package enum Phase: Sendable, Equatable {
    case new
    case waiting
    case creating
    case starting(address: String)
    case running(since: Timestamp)
    case stopping
    /// The container is being removed. The record's `next` says what follows.
    case removing
    case ended
  }

  /// The step that follows the removal of an attempt's container.
  package enum Next: Sendable, Hashable, Codable {
    case restart(after: Duration, message: String)
    case end(TaskState, message: String)

    static let shutdown = Next.end(.shutdown, message: "")
  }

  /// The delay before the next attempt after an `interrupted` event. The restart policy does not apply to it.
  private static let delayAfterInterruption = Duration.seconds(1)
  /// The least time between two reports that differ only in the last probe's output.
  static let wordsInterval = Duration.seconds(3)

  private let boot: BootID
  package internal(set) var record: TaskRecord
  package internal(set) var phase = Phase.new
  private var isForgotten = false
  /// The health checks of the running container.
  var checkup: Checkup?
  var healthReportedAt = Timestamp.epoch
  /// How long the container had run when the worker decided to stop it, for the restart policy.
  var ranFor = Duration.zero
  /// The pending request to prefetch the replacement task's image. Not journaled, because each new session repeats it.
  private var imageRequest: ImageRequest?

  package init(record: TaskRecord, boot: BootID) {
    self.record = record
    self.boot = boot
  }

  package var container: TaskContainer {
    var task = record.task
    task.status = record.status
    if isInterrupted, let grace = task.control.grace { task.spec.container.stopGrace = grace }
    return TaskContainer(task: task, attempt: record.attempt)
  }
  var isWanted: Bool { record.task.isMeantToRun && !isForgotten }
  /// Files that were left for a replacement are removed by that task, or else by the sweep for leftovers. The files of
  /// a one-off command stay until it is forgotten.
  private var filesRemoval: [Action] {
    let isKept = record.task.leavesFiles || record.task.isKeptRun && !isForgotten
    return container.task.retainsFiles && !isKept ? [.removeFiles] : []
  }

  package mutating func handle(_ event: Event, now: Timestamp) -> [Action] {
    switch (event, phase) {
    case (.begin(let found), .new): return begin(found, now: now)
    case (.assigned(let task), _):
      // Take the new host path bindings, because a migration adds them to running tasks. Keep the current ones if the
      // manager sends none, as before that migration, or if the new bindings may be outdated after a restore.
      let keepsKnownPaths = task.paths.isEmpty || task.awaitsVerification
      let paths = keepsKnownPaths ? record.task.paths : task.paths
      let hasNewOrders = task.desiredState > record.task.desiredState || task.control != record.task.control
      let hasNewSettings =
        task.startsAfter != record.task.startsAfter || task.address != record.task.address || paths != record.task.paths
        || task.startsAfterHealthy != record.task.startsAfterHealthy || task.isScript != record.task.isScript
      let escalates = phase == .stopping && task.control.kills && !record.task.control.kills
      record.task.control = task.control
      record.task.paths = paths
      record.task.leavesFiles = task.leavesFiles
      record.task.isScript = task.isScript
      record.task.startsAfterHealthy = task.startsAfterHealthy
      (record.task.startsAfter, record.task.address, record.task.lingers) = (
        task.startsAfter, task.address, task.lingers
      )
      record.task.desiredState = max(record.task.desiredState, task.desiredState)
      let isResealed = record.task.takeVolumeOptions(from: task)
      let led = lead(task.isStandby)
      let hasRecordChanged = hasNewOrders || hasNewSettings || isResealed || !led.isEmpty
      let save: [Action] = hasRecordChanged ? [.save] : []
      let stop = escalates ? [.stop] : unwantedIfSo(now: now)
      return save + led + request(task.nextImage) + stop
    case (.fetched(let fetch), _) where fetch.request == imageRequest:
      record.status.nextImage = fetch
      return [.report(record.status)]
    case (.forgotten, .ended):
      isForgotten = true
      return filesRemoval + [.forget]
    // Ignore repeats of this event, which occur while a node is being removed. Each save would wait for the disk.
    case (.forgotten, _) where isForgotten: return []
    case (.forgotten, _):
      isForgotten = true
      // Journal this, so that a restarted worker does not run the task again before it hears from a manager.
      record.task.desiredState = .remove
      return [.save] + unwantedIfSo(now: now)
    case (.progress(let message), .creating):
      return message == record.status.message ? [] : [report(.preparing, message, now)]
    case (.created(let made), .creating):
      guard isWanted else { return remove(then: .shutdown) }
      if isInterrupted { return endInterruptedAttempt() }
      phase = .starting(address: made.address)
      record.startedIn = boot
      record.status.address = made.address
      record.status.take(made)
      resetPostStart()
      record.status.isStandby = record.task.isStandby
      let isPublished = container.task.readinessCheck == nil && !record.task.isStandby
      return [.save, report(.starting, "", now), .start(isPublished: isPublished)]
    case (.started(let pid), .starting):
      phase = .running(since: now)
      record.status.pid = pid
      let probes = beginCheckup(at: now) + duePostStart + timeoutTimer()
      let running = report(.running, "", now)
      return [running, .watch] + probes + lead(record.task.isStandby) + unwantedIfSo(now: now)
    case (.probed(let role, record.attempt, let outcome), .running(let since)):
      return probed(role, outcome, since: since, now: now)
    case (.broken(record.attempt, let cause, let reason), .running(let since)):
      return stop(cause, reason: reason, since: since, now: now)
    case (.postStartEnded(record.attempt, let failure), .running): return postStartEnded(failure: failure)
    case (.warning(let text), _): return warn(text)
    case (.memoryKills(let count, let id), .running) where id == container.id: return noteMemoryKills(count, now: now)
    case (.failed(let message), .creating), (.failed(let message), .starting): return couldNotStart(message, now: now)
    case (.rejected(let message), .creating):
      return remove(then: isWanted ? .end(.rejected, message: message) : .shutdown)
    // A one-off command or job must not start twice, and its process may already have started. So do not retry.
    case (.interrupted(let message), .starting) where record.task.run != nil: return couldNotStart(message, now: now)
    case (.interrupted(let message), .creating), (.interrupted(let message), .starting):
      return remove(then: isWanted ? .restart(after: Self.delayAfterInterruption, message: message) : .shutdown)
    case (.exited(let exit), .running(let since)):
      // Unpublish the ports first, because saving has to wait for the disk. Until the ports are unpublished, clients
      // are refused even though other tasks could serve them.
      let takesTraffic = !record.task.spec.ports.isEmpty || record.task.address != nil
      let ports = takesTraffic ? [Action.publish(false)] : []
      let status = record.status
      let removal = ended(exit, ranFor: now - since, now: now)
      return ports + reportNotReady(status, after: exit) + removal
    case (.stopped(let exit), .stopping):
      if isWanted { return wasUnwell(exit, now: now) }
      record.status.lastExit = exit.map { stopped($0, now: now) } ?? record.status.lastExit
      return remove(then: .shutdown)
    case (.removed(let lines), .removing):
      // Keep the last log lines on every restart, even after exit code 0. A crash-looping program may just print its
      // usage and exit with 0.
      let isRestarted = if case .restart? = record.next { true } else { false }
      if isRestarted || record.status.lastExit?.code != 0 { record.status.lastExit?.lastLines = lines }
      return proceed(record.next ?? .shutdown, now: now)
    case (.timer, .waiting): return create(now: now)
    case (.timer, .running(let since)): return timedOut(since: since, now: now)
    default: return []
    }
  }

  /// Adds a warning to the status. Drops duplicates and limits the number of warnings, so that a container cannot cause
  /// endless writes on the managers.
  private mutating func warn(_ text: String) -> [Action] {
    if record.status.warnings.contains(text) { return [] }
    if record.status.warnings.count >= TaskStatus.mostWarnings {
      // A condition depends on a container's warning, so that warning replaces the newest one.
      guard TaskStatus.containerWarnings.contains(text) else { return [] }
      record.status.warnings.removeLast()
    }
    record.status.warnings.append(text)
    return [.save, .report(record.status)]
  }

  private mutating func request(_ image: ImageRequest?) -> [Action] {
    let wanted = isWanted ? image : nil
    if wanted == imageRequest { return [] }
    imageRequest = wanted
    return [.fetch(wanted)]
  }

  private mutating func begin(_ found: RuntimeContainer.State?, now: Timestamp) -> [Action] {
    if record.status.state.isTerminal {
      // The task has ended, but the removal of its container may have been interrupted.
      record.next = .end(record.status.state, message: record.status.message)
      phase = .removing
      return [.report(record.status), .remove]
    }
    if record.next != nil {
      // The attempt's outcome was journaled, and then the removal was interrupted. Only the removal is repeated.
      phase = .removing
      return unwantedIfSo(now: now) + [.remove]
    }
    if record.status.state == .stopping, isWanted, let stopped = resumeStopping(found, now: now) { return stopped }
    switch found {
    case .running(let pid, let address)?: return adopt(pid: pid, address: address, now: now) + resumeRun(now: now)
    case .exited(let exit)?: return ended(exit, ranFor: exit.at - record.status.since, now: now)
    case .lost? where record.startedIn != nil, nil where record.startedIn != nil: return lost(now: now)
    case .created?, .lost?, nil:
      guard isWanted else { return remove(then: .shutdown) }
      if found == nil, let waiting = resumeWaiting(now: now) { return waiting }
      // A task that never started on this node has nothing to remove.
      if found == nil, record.status.state <= .assigned { return [.save] + create(now: now) }
      return [.save, .remove] + create(now: now)
    }
  }

  /// Takes over a container that was found running. The time of the journaled status serves as its start time, although
  /// that status may have been saved just before the process started.
  private mutating func adopt(pid: Int, address: String, now: Timestamp) -> [Action] {
    phase = .running(since: record.status.since)
    record.status.state = .running
    record.status.message = ""
    record.status.containerID = container.id
    record.status.pid = pid
    record.status.address = address
    let probes = beginCheckup(at: record.status.since, continuing: record.status.health) + duePostStart
    let ports = container.task.readinessCheck == nil ? [] : [Action.publish(record.status.isServing)]
    return [.report(record.status), .watch] + ports + probes + unwantedIfSo(now: now)
  }

  /// Continues a restart delay after a worker restart. The wait is capped, in case the clock was set back.
  private mutating func resumeWaiting(now: Timestamp) -> [Action]? {
    guard record.status.state == .waiting, let due = record.status.nextAttemptAt, due > now else { return nil }
    phase = .waiting
    return [
      .report(record.status), .wait(min(due - now, max(record.task.spec.restart.delay, RestartDecider.longestDelay))),
    ]
  }

  /// If the task is no longer wanted, returns the next actions that shut it down. Otherwise returns the actions for any
  /// requested stop, start or restart.
  private mutating func unwantedIfSo(now: Timestamp) -> [Action] {
    guard !isWanted else { return followControl(now: now) }
    switch phase {
    case .waiting:
      return proceed(.shutdown, now: now)
    case .creating: return [.cancelCreate]
    case .running:
      phase = .stopping
      return [report(.stopping, "", now), .stop]
    case .removing:
      guard case .restart? = record.next else { return [] }
      record.next = .shutdown
      return [.save]
    case .ended: return filesRemoval
    case .new, .starting, .stopping: return []
    }
  }

  mutating func create(now: Timestamp) -> [Action] {
    if isInterrupted { record.restarts = RestartDecider() }
    record.status.nextAttemptAt = nil
    record.status.isStopped = record.task.control.isStopped
    record.status.controlGeneration = record.task.control.generation
    if record.status.isStopped { return stayStopped(now: now) }
    phase = .creating
    return [report(.preparing, "", now), .create]
  }

  private mutating func couldNotStart(_ message: String, now: Timestamp) -> [Action] {
    guard isWanted else { return remove(then: .shutdown) }
    record.status.lastExit = ExitStatus(code: -1, cause: .couldNotStart, reason: "could not start: \(message)", at: now)
    return decide(.couldNotStart, ranFor: .zero, message: message, now: now)
  }

  private mutating func ended(_ exit: ExitStatus, ranFor: Duration, now: Timestamp) -> [Action] {
    let exit = withoutEarlierMemoryKills(exit)
    record.status.lastExit = exit
    guard isWanted else { return remove(then: .shutdown) }
    return decide(.exited(code: exit.code), ranFor: max(ranFor, .zero), message: exit.reason, now: now)
  }

  /// Handles a container that is gone without an exit status. If the machine has rebooted since the container started,
  /// the reboot is recorded as the cause.
  private mutating func lost(now: Timestamp) -> [Action] {
    let isMachines = record.startedIn != boot
    let reason = isMachines ? "lost when its machine went down" : "lost when its runtime went down"
    record.status.lastExit = ExitStatus(
      code: -1, cause: isMachines ? .lostWithMachine : .other, reason: reason, at: now)
    guard isWanted else { return remove(then: .shutdown) }
    return decide(isMachines ? .lostWithItsMachine : .exited(code: -1), ranFor: .zero, message: reason, now: now)
  }

  mutating func decide(_ outcome: RestartDecider.Outcome, ranFor: Duration, message: String, now: Timestamp) -> [Action]
  {
    if isInterrupted { return endInterruptedAttempt() }
    // A lost lease is not the container's fault, so restart regardless of the restart policy. One-off commands and jobs
    // are the exception, because they never start twice.
    if record.status.lastExit?.cause == .lostLease, record.task.run == nil {
      return remove(then: .restart(after: .zero, message: message))
    }
    if record.task.staysDown(after: record.status.lastExit) {
      return remove(then: .end(.failed, message: "\(message); it serves nothing, and has no restart policy"))
    }
    let spec = record.task.spec
    let decision = record.restarts.attemptEnded(
      outcome, ranFor: ranFor, policy: spec.restart, hasDockersDelays: spec.hasDockersDelays, now: now)
    switch decision {
    case .giveUp(.failed, _) where record.task.run != nil: return remove(then: .end(.failed, message: message))
    case .giveUp(let state, let reason):
      return remove(then: .end(state, message: state == .complete ? reason : "\(message); \(reason)"))
    case .restart(let delay):
      return remove(then: .restart(after: delay, message: message))
    }
  }

  mutating func remove(then next: Next) -> [Action] {
    phase = .removing
    record.next = next
    return [.save, .remove]
  }

  private mutating func proceed(_ next: Next, now: Timestamp) -> [Action] {
    record.next = nil
    switch next {
    case .restart(let delay, let message):
      guard isWanted else { return proceed(.shutdown, now: now) }
      phase = .waiting
      record.attempt += 1
      record.startedIn = nil
      record.status.nextAttemptAt = now + delay
      return [.save, report(.waiting, message, now), .wait(isInterrupted ? .zero : delay)]
    case .end(let state, let message):
      phase = .ended
      record.status.nextAttemptAt = nil
      let final = report(state, message, now)
      let cleanup = isWanted ? [] : filesRemoval
      return [.save] + cleanup + [final] + (isForgotten ? [.forget] : [])
    }
  }

  mutating func report(_ state: TaskState, _ message: String, _ now: Timestamp) -> Action {
    record.status.keep(TaskStatus(state: state, attempt: record.attempt, message: message), now: now)
    record.status.containerID = container.id
    return .report(record.status)
  }
}

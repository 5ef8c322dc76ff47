import ClusterModel

extension TaskMachine {
  /// Starts the health checks, and returns an action that runs the first probe of each check.
  mutating func beginCheckup(at start: Timestamp, continuing health: TaskHealth? = nil) -> [Action] {
    let checkup = Checkup(of: container.task, startedAt: start, continuing: health)
    self.checkup = checkup
    record.status.health = checkup?.health
    return checkup?.roles.compactMap { role in checkup?.check(role).map { .probe(role, $0, after: .zero) } } ?? []
  }

  mutating func probed(_ role: Checkup.Role, _ outcome: ProbeOutcome?, since start: Timestamp, now: Timestamp)
    -> [Action]
  {
    guard var checkup, let check = checkup.check(role) else { return [] }
    if let outcome { checkup.take(outcome, of: role, now: now) }
    let lines = outcome?.lastLines ?? []
    self.checkup = checkup
    if let reason = checkup.isDead {
      return stop(.unhealthy, reason: reason.isEmpty ? "unhealthy" : "unhealthy: \(reason)", since: start, now: now)
    }
    return note(checkup.health, lines, now: now) + [.probe(role, check, after: checkup.pause(role))]
  }

  mutating func stop(_ cause: ExitStatus.Cause, reason: String, since start: Timestamp, now: Timestamp) -> [Action] {
    phase = .stopping
    record.stopCause = cause
    ranFor = now - start
    let stopping = report(.stopping, reason, now)
    // Save the reason first, so that the stop still counts as a failure after a restart of the worker.
    return [.save, stopping, .stop]
  }

  private mutating func note(_ health: TaskHealth, _ lastLines: [String], now: Timestamp) -> [Action] {
    let before = record.status.health
    let isNews = before?.isReady != health.isReady || before?.state != health.state
    // Report a health change at once, and a change of probe output at most once per `wordsInterval`. New log lines
    // alone cause no report.
    guard isNews || (before?.output != health.output && now >= healthReportedAt + Self.wordsInterval) else { return [] }
    healthReportedAt = now
    record.status.health = health
    record.status.health?.lastLines = health.output.isEmpty ? [] : lastLines
    let report = Action.report(record.status)
    guard before?.isReady != health.isReady, !record.status.isStandby else {
      return isNews ? [.save, report] : [report]
    }
    // When the task becomes unready, unpublish its ports first, because saving has to wait for the disk.
    return health.isReady ? [.save, .publish(true), report] : [.publish(false), .save, report]
  }

  /// Reports a task as not ready as soon as its process has exited. The exit is reported only after the container is
  /// removed, which takes seconds on a busy node. A deploy or rollout must not count those seconds as uptime.
  mutating func reportNotReady(_ running: TaskStatus, after exit: ExitStatus) -> [Action] {
    if case .end(.complete, _)? = record.next { return [] }
    guard running.isUp else { return [] }
    var status = running
    status.health = TaskHealth(state: running.health?.state ?? .starting, isReady: false, output: exit.reason)
    record.status.health = status.health
    return [.report(status)]
  }

  /// Takes a running task out of service, or puts it back, when the manager changes its `isStandby`.
  mutating func lead(_ isStandby: Bool) -> [Action] {
    record.task.isStandby = isStandby
    guard case .running = phase, record.status.isStandby != isStandby else { return [] }
    record.status.isStandby = isStandby
    return record.status.isUp ? [.publish(!isStandby), .report(record.status)] : [.report(record.status)]
  }

  /// Handles the end of a container that the worker stopped while its task was still wanted, as after a failed health
  /// check. That counts as a failure, whatever the exit code.
  mutating func wasUnwell(_ exit: ExitStatus?, now: Timestamp) -> [Action] {
    let exit = exit.map { stopped($0, now: now) }
    let reason = record.status.message
    let cause = record.stopCause ?? ExitStatus.Cause(legacyReason: reason)
    record.status.lastExit = ExitStatus(code: exit?.code ?? -1, cause: cause, reason: reason, at: exit?.at ?? now)
    return decide(.exited(code: -1), ranFor: max(ranFor, .zero), message: reason, now: now)
  }

  /// Continues stopping a container after the worker has restarted. Nil if the container is neither running nor exited.
  mutating func resumeStopping(_ found: RuntimeContainer.State?, now: Timestamp) -> [Action]? {
    switch found {
    case .running:
      phase = .stopping
      return [.report(record.status), .stop]
    case .exited(let exit): return wasUnwell(exit, now: now)
    case .created, .lost, nil: return nil
    }
  }
}

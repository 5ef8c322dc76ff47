import ClusterModel

/// The commands `stop`, `start` and `restart`. They end an attempt but not the task, and bypass the restart policy.
extension TaskMachine {
  /// Whether a stop or a restart was requested, so that the current attempt has to end.
  var isInterrupted: Bool {
    record.task.control.isStopped || record.task.control.generation != record.status.controlGeneration
  }

  mutating func followControl(now: Timestamp) -> [Action] {
    switch phase {
    case .waiting where !record.status.follows(record.task.control): create(now: now)
    case .creating where isInterrupted: [.cancelCreate]
    case .running(let since) where isInterrupted:
      stop(.stoppedOnRequest, reason: ExitStatus.stoppedOnRequest, since: since, now: now)
    default: []
    }
  }

  mutating func endInterruptedAttempt() -> [Action] {
    record.status.lastExit?.cause = .stoppedOnRequest
    record.status.lastExit?.reason = ExitStatus.stoppedOnRequest
    record.status.isPostStartDone = false
    return remove(then: .restart(after: .zero, message: ExitStatus.stoppedOnRequest))
  }

  mutating func stayStopped(now: Timestamp) -> [Action] {
    phase = .waiting
    // Within one attempt, the managers accept only forward state changes. Going back to `waiting` needs a new attempt.
    if record.status.state > .waiting { record.attempt += 1 }
    return [.save, report(.waiting, ExitStatus.stoppedOnRequest, now)]
  }
}

extension ClusterTask {
  /// Whether the task's next container keeps the files that the previous one wrote.
  var retainsFiles: Bool { spec.container.options.keepsFiles || status.wasStoppedOnRequest || isKeptRun }
}

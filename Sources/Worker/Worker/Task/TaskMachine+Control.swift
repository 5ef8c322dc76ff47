import ClusterModel

/// `stop`, `start` and `restart`. They end an attempt and not the task, and the restart policy has no say in them.
extension TaskMachine {
  /// Whether the present attempt has to end.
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
    // Within one attempt the managers take no earlier state.
    if record.status.state > .waiting { record.attempt += 1 }
    return [.save, report(.waiting, ExitStatus.stoppedOnRequest, now)]
  }
}

extension ClusterTask {
  /// Whether its next container continues with the files of the last one.
  var retainsFiles: Bool { spec.container.options.keepsFiles || status.wasStoppedOnRequest }
}

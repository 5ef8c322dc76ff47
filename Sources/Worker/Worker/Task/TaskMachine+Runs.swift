import ClusterModel

/// The rules for a run, a task that starts at most once. The node enforces its timeout, even without managers.
extension TaskMachine {
  /// Returns a timer for the rest of the run's timeout. It never exceeds the whole timeout, even if the clock was set
  /// back.
  func timeoutTimer(ranFor: Duration = .zero) -> [Action] {
    guard let timeout = record.task.run?.timeout, timeout > .zero else { return [] }
    return [.wait(min(max(timeout - ranFor, .zero), timeout))]
  }

  mutating func timedOut(since start: Timestamp, now: Timestamp) -> [Action] {
    guard let timeout = record.task.run?.timeout, timeout > .zero else { return [] }
    return stop(.timedOut, reason: "timed out after \(DurationText.format(timeout))", since: start, now: now)
  }

  /// Resumes a run after a restart of the worker. An attached run is stopped, because the restart cut off its client.
  mutating func resumeRun(now: Timestamp) -> [Action] {
    guard case .running(let since) = phase, let run = record.task.run else { return [] }
    if run.isAttached { return stop(.other, reason: "its client was cut off", since: since, now: now) }
    return timeoutTimer(ranFor: now - since)
  }
}

import ClusterModel

/// What differs for a task that runs once. The node enforces its timeout, so that holds without managers too.
extension TaskMachine {
  /// The rest of its time. Never more than all of it, whatever happened to the machine's clock.
  func timeoutTimer(ranFor: Duration = .zero) -> [Action] {
    guard let timeout = record.task.run?.timeout, timeout > .zero else { return [] }
    return [.wait(min(max(timeout - ranFor, .zero), timeout))]
  }

  mutating func timedOut(since start: Timestamp, now: Timestamp) -> [Action] {
    guard let timeout = record.task.run?.timeout, timeout > .zero else { return [] }
    return stop(.timedOut, reason: "timed out after \(DurationText.format(timeout))", since: start, now: now)
  }

  /// After a restart of the worker, which has cut off any client.
  mutating func resumeRun(now: Timestamp) -> [Action] {
    guard case .running(let since) = phase, let run = record.task.run else { return [] }
    if run.isAttached { return stop(.other, reason: "its client was cut off", since: since, now: now) }
    return timeoutTimer(ranFor: now - since)
  }
}

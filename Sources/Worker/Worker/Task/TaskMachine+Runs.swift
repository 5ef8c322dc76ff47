import ClusterModel

/// The rules for a "run": a one-off command or job, which starts at most once. The node enforces the run's timeout even
/// if no manager is reachable.
extension TaskMachine {
  /// Returns a timer for the remaining part of the run's timeout. If the clock was set back, the timer is limited to
  /// the full timeout.
  func timeoutTimer(ranFor: Duration = .zero) -> [Action] {
    guard let timeout = record.task.run?.timeout, timeout > .zero else { return [] }
    return [.wait(min(max(timeout - ranFor, .zero), timeout))]
  }

  mutating func timedOut(since start: Timestamp, now: Timestamp) -> [Action] {
    guard let timeout = record.task.run?.timeout, timeout > .zero else { return [] }
    return stop(.timedOut, reason: "timed out after \(DurationText.format(timeout))", since: start, now: now)
  }

  /// Resumes a one-off command or job after a worker restart. If a client was attached, stops it: the client is gone.
  mutating func resumeRun(now: Timestamp) -> [Action] {
    guard case .running(let since) = phase, let run = record.task.run else { return [] }
    if run.isAttached { return stop(.other, reason: "its client was cut off", since: since, now: now) }
    return timeoutTimer(ranFor: now - since)
  }
}

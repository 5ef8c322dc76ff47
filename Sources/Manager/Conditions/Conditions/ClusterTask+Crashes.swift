package import ClusterModel

/// What conditions conclude from how a task's container ended.
extension ClusterTask {
  /// The loop is over once the container has run for twice as long as it did between its last crashes.
  package func isInCrashLoop(at now: Timestamp) -> Bool {
    guard let crashes, crashes.count >= 3, !status.state.isTerminal else { return false }
    let proof = max(.seconds(10), crashes.lastRun * 2)
    if status.state == .running { return now - ranFrom < proof }
    // Of one that is stopping, the time of its start is no longer known.
    return status.state != .stopping || now - crashes.lastAt < RestartDecider.longestDelay + proof
  }

  /// It has crashed three times in a day, with good runs in between. That is over once it has run for twice the
  /// longer of those.
  func isInSlowCrashLoop(at now: Timestamp) -> Bool {
    guard let crashes, crashes.earlier.count == 2, !status.state.isTerminal else { return false }
    return now - crashes.lastAt < max(crashes.earlier[1] - crashes.earlier[0], crashes.since - crashes.earlier[1]) * 2
  }

  /// It did its work, exited with 0, and waits for the restart.
  var isBetweenCleanRuns: Bool { crashes == nil && status.state < .running && status.lastExit?.isClean == true }

  var wasStoppedByItsCheck: Bool { status.lastExit?.cause == .unhealthy }

  var ranOutOfMemory: Bool { status.lastExit?.cause == .outOfMemory }

  /// In fixed words, because the reason can quote a health check.
  var exitNote: String {
    guard let exit = status.lastExit, exit.isOwnFault else { return "" }
    if wasStoppedByItsCheck { return " (its health check failed)" }
    if exit.cause == .timedOut { return " (timed out)" }
    if ranOutOfMemory { return " (out of memory)" }
    return exit.code < 0 ? "" : " (exit status \(exit.code))"
  }
}

package import ClusterModel

extension ClusterTask {
  /// Whether the task is in a crash loop. The loop counts as over once the container has stayed up for twice the time
  /// between its last two crashes.
  package func isInCrashLoop(at now: Timestamp) -> Bool {
    guard let crashes, crashes.count >= 3, !status.state.isTerminal else { return false }
    let proof = max(.seconds(10), crashes.lastRun * 2)
    if status.state == .running { return now - ranFrom < proof }
    // The start time of a stopping container is no longer known, so count from its last crash.
    return status.state != .stopping || now - crashes.lastAt < RestartDecider.longestDelay + proof
  }

  /// Whether the container crashed three times in a day, and may still be crashing at long intervals: the time since
  /// the last crash is less than twice the longest interval between those crashes.
  func isInSlowCrashLoop(at now: Timestamp) -> Bool {
    guard let crashes, crashes.earlier.count == 2, !status.state.isTerminal else { return false }
    return now - crashes.lastAt < max(crashes.earlier[1] - crashes.earlier[0], crashes.since - crashes.earlier[1]) * 2
  }

  /// Whether the container has exited with 0, and waits for its restart.
  var isBetweenCleanRuns: Bool { crashes == nil && status.state < .running && status.lastExit?.isClean == true }

  var wasStoppedByItsCheck: Bool { status.lastExit?.cause == .unhealthy }

  var ranOutOfMemory: Bool { status.lastExit?.cause == .outOfMemory }

  /// Why the container exited. Uses fixed phrases, because the stored reason may contain a health check's output.
  var exitNote: String {
    guard let exit = status.lastExit, exit.isOwnFault else { return "" }
    if wasStoppedByItsCheck { return " (its health check failed)" }
    if exit.cause == .timedOut { return " (timed out)" }
    if ranOutOfMemory { return " (out of memory)" }
    return exit.code < 0 ? "" : " (exit status \(exit.code))"
  }
}

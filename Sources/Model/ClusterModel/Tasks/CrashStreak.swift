/// A task's recent consecutive crashes, timed by the managers' clock. `TaskStatus.attempt` alone cannot distinguish a
/// crash loop from one crash a month.
package struct CrashStreak: Hashable, Sendable {
  /// If a container runs for at least this long before it crashes, the crash starts a new streak.
  package static let window = Duration.seconds(600)

  package var count = 0
  package var since: Timestamp
  package var lastAt: Timestamp
  /// How long the container ran between the last two crashes.
  package var lastRun = Duration.zero
  /// The end times of up to two earlier crash streaks in the past day, oldest first.
  package var earlier: [Timestamp] = []

  package init(since: Timestamp) {
    self.since = since
    lastAt = since
  }
}

extension ClusterTask {
  func crashes(after report: TaskStatus, at now: Timestamp) -> CrashStreak? {
    guard report.attempt > status.attempt, let exit = report.lastExit else { return crashes }
    let ran = runningSince.map { max(.zero, now - $0) } ?? .zero
    // A program that runs for a while, exits with 0 and relies on being restarted has not crashed. `isClean` checks the
    // cause as well as the exit code, because a container stopped by its liveness check may also exit with 0.
    let hasFinished = exit.isClean && ran >= .seconds(10)
    guard exit.isOwnFault, !hasFinished else { return nil }
    var streak = CrashStreak(since: now)
    if let crashes, ran < CrashStreak.window {
      streak = crashes
      streak.lastRun = ran
    } else if let crashes {
      streak.earlier = (crashes.earlier + [crashes.lastAt]).filter { now - $0 < .seconds(86_400) }.suffix(2)
    }
    streak.count += 1
    streak.lastAt = now
    return streak
  }
}

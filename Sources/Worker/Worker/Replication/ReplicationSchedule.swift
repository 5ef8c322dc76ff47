import ClusterModel

/// Decides when a standby group is next copied. Times are measured as uptime. A new schedule is due immediately.
struct ReplicationSchedule {
  enum Result {
    case copied
    /// The copy succeeded, but its writers were not fenced yet, so an automatic failover cannot use it.
    case unfenced
    /// The receiver did not answer. A retry is cheap, because no container is frozen until the receiver answers.
    case unreachable
    case failed
    /// The copy hit the time limit for freezing containers. A retry freezes them as long again, and probably fails too.
    case frozeTooLong
  }

  private(set) var due = Duration.zero
  /// When the last copy began and ended; nil if the last attempt has failed.
  private var lastCopy: (start: Duration, end: Duration)?
  private var unreachable = ExponentialBackoff(.seconds(1)...(.seconds(10)))
  private var costly = ExponentialBackoff(.seconds(10)...(.seconds(3600)))

  /// When the next copy is due while a database's log streams. The delay after a failure still holds.
  /// - Parameter mayWait: whether the log alone keeps the standby up to date.
  func due(during stream: WALStreamState?, mayWait: Bool) -> Duration {
    guard let lastCopy else { return due }
    switch stream {
    case nil, .starting: return due
    case .needsCopy: return min(due, lastCopy.end + .seconds(5))
    case .needsShortening: return min(due, max(lastCopy.start + StandbyPolicy().interval, lastCopy.end + .seconds(10)))
    case .current: return mayWait ? max(due, lastCopy.start + StandbyPolicy.intervalWithWAL) : due
    }
  }

  mutating func note(_ result: Result, start: Duration, end: Duration, interval: Duration) {
    lastCopy = nil
    switch result {
    case .copied:
      self = ReplicationSchedule()
      // Always pause between copies, so that frozen containers can catch up and a backup can use the local copy.
      due = max(start + interval, end + min(interval / 2, .seconds(10)))
      lastCopy = (start, end)
    case .unreachable: due = end + min(unreachable.next(), interval)
    case .unfenced, .failed: due = end + min(costly.next(), interval)
    case .frozeTooLong: due = end + costly.next()
    }
  }
}

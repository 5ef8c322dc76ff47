import ClusterModel

/// Decides when a standby group is next copied. Times are measured as uptime. A new schedule is due immediately.
struct ReplicationSchedule {
  enum Result {
    case copied
    /// The copy succeeded, but its writers were not fenced yet, so an automatic failover cannot use it.
    case unfenced
    /// The receiver did not answer, or takes no copy now. A retry is cheap, because no container was frozen.
    case unreachable
    case failed
    /// The copy hit the time limit for freezing containers. A retry freezes them as long again, and probably fails too.
    case frozeTooLong
  }

  private(set) var due = Duration.zero
  private var unreachable = ExponentialBackoff(.seconds(1)...(.seconds(10)))
  private var costly = ExponentialBackoff(.seconds(10)...(.seconds(3600)))

  mutating func note(_ result: Result, start: Duration, end: Duration, interval: Duration) {
    switch result {
    case .copied:
      self = ReplicationSchedule()
      // Always pause between copies, so that frozen containers can catch up and a backup can use the local copy.
      due = max(start + interval, end + min(interval / 2, .seconds(10)))
    case .unreachable: due = end + min(unreachable.next(), interval)
    case .unfenced, .failed: due = end + min(costly.next(), interval)
    case .frozeTooLong: due = end + costly.next()
    }
  }
}

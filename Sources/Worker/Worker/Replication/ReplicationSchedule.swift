import ClusterModel

/// Decides when a group's next copy is due. Its times are uptimes. A new schedule is due at once.
struct ReplicationSchedule {
  enum Result {
    case copied
    /// The copy succeeded, but an automatic failover cannot use it yet.
    case unfenced
    /// The receiver did not answer. A retry is cheap, because no container is frozen until the receiver answers.
    case unreachable
    case failed
    /// The freeze reached its limit. Each retry stalls the writers for that long, and will probably fail too.
    case frozeTooLong
  }

  private(set) var due = Duration.zero
  private var unreachable = ExponentialBackoff(.seconds(1)...(.seconds(10)))
  private var costly = ExponentialBackoff(.seconds(10)...(.seconds(3600)))

  mutating func note(_ result: Result, start: Duration, end: Duration, interval: Duration) {
    switch result {
    case .copied:
      self = ReplicationSchedule()
      // Pause even if copies take longer than the interval, so that the writers catch up and a backup can use the copy.
      due = max(start + interval, end + min(interval / 2, .seconds(10)))
    case .unreachable: due = end + min(unreachable.next(), interval)
    case .unfenced, .failed: due = end + min(costly.next(), interval)
    case .frozeTooLong: due = end + costly.next()
    }
  }
}

import ClusterModel

/// The failures of one loop since its last success.
struct FailureStreak {
  let since: Timestamp
  private let stopwatch: Stopwatch
  private(set) var count = 0
  private(set) var reason = ""
  /// From the first failure to the latest: a retry that is still at work adds nothing.
  private var lasted = Duration.zero
  private var code: WarrenError.Code?
  private var nextLog = Duration.zero
  private var logIntervals = ExponentialBackoff(.seconds(2)...(.seconds(600)))

  init(since: Timestamp, clock: any Clock<Duration>) {
    self.since = since
    stopwatch = Stopwatch(clock)
  }

  /// The count keeps two interruptions of a long copy from being a condition.
  var isPersistent: Bool { lasted >= .seconds(300) && count >= 3 }

  /// - Returns: whether to log it: a new kind of error at once, the same kind at growing intervals.
  mutating func add(_ error: any Error) -> Bool {
    count += 1
    reason = "\(error)"
    lasted = stopwatch.elapsed
    let previous = exchange(&code, with: (error as? WarrenError)?.code)
    if code != previous { logIntervals.reset() } else if lasted < nextLog { return false }
    nextLog = lasted + logIntervals.next()
    return true
  }
}

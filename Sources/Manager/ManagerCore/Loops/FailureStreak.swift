import ClusterModel

/// The failures of one loop since its last success.
struct FailureStreak {
  let since: Timestamp
  private let stopwatch: Stopwatch
  private(set) var count = 0
  private(set) var reason = ""
  /// The time from the first failure to the latest. A retry that is still running does not count.
  private var lasted = Duration.zero
  private var code: WarrenError.Code?
  private var nextLog = Duration.zero
  private var logIntervals = ExponentialBackoff(.seconds(2)...(.seconds(600)))

  init(since: Timestamp, clock: any Clock<Duration>) {
    self.since = since
    stopwatch = Stopwatch(clock)
  }

  /// Whether the loop has failed for long enough to be reported. At least three failures are required, so that a long
  /// copy that is interrupted twice is not reported.
  var isPersistent: Bool { lasted >= .seconds(300) && count >= 3 }

  /// - Returns: whether to log the error. A new kind of error is logged at once, and a repeated kind at growing
  ///   intervals.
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

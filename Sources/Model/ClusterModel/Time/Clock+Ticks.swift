/// The moments at which the periodic checks of this process run. Waking an idle processor costs more than most checks
/// do, so all checks wake at the same moments.
enum SharedTicks {
  static let start = ContinuousClock.now
  static let spacing = Duration.milliseconds(500)

  /// The latest tick that is at most `interval` after `now`. `now` and the result are measured from `start`.
  static func deadline(within interval: Duration, from now: Duration) -> Duration {
    let isWholeTicks = interval > .zero && interval.attoseconds.isMultiple(of: spacing.attoseconds)
    guard isWholeTicks else { return now + interval }
    return now + interval - Duration(attoseconds: now.attoseconds % spacing.attoseconds)
  }
}

extension Clock where Duration == Swift.Duration {
  /// Sleeps between two runs of a periodic check. The average period is `interval`, but a single sleep can be up to
  /// half a second shorter, so do not use this for a timeout. A test clock sleeps for exactly `interval`.
  package func tick(every interval: Duration) async throws {
    guard Self.self == ContinuousClock.self else { return try await sleep(for: interval) }
    let start = SharedTicks.start
    try await Task.sleep(until: start + SharedTicks.deadline(within: interval, from: .now - start))
  }
}

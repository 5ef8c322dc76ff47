/// When to ask a registry again after a transient failure: bounded exponential back-off with jitter.
package struct RetryPolicy: Sendable, Equatable {
  /// The maximum number of attempts for a request. The count restarts whenever a download makes progress.
  package var attempts = 6
  /// The higher maximum for an outage that begins after the registry has answered. Nil if `attempts` applies then too.
  package var attemptsInOutage: Int?
  /// Whether to retry while the registry cannot be reached, and has not answered yet.
  var awaitsContact = true
  package var base: Duration = .milliseconds(500)
  package var limit: Duration = .seconds(10)
  /// The longest `Retry-After` to wait for. If a registry asks for more, the request fails.
  package var longestRetryAfter: Duration = .seconds(60)

  package init() {}

  /// - Parameters:
  ///   - failures: the number of failed attempts so far, at least 1.
  ///   - isOutage: whether a registry that has answered before cannot be reached now.
  ///   - retryAfter: the delay from the registry's `Retry-After` header.
  ///   - random: a number in 0..<1, for the jitter.
  /// - Returns: how long to wait, or nil to give up.
  package func delay(
    afterFailures failures: Int, isOutage: Bool = false, retryAfter: Duration?, random: Double
  ) -> Duration? {
    guard failures < (isOutage ? attemptsInOutage ?? attempts : attempts) else { return nil }
    if let retryAfter { return retryAfter > longestRetryAfter ? nil : retryAfter }
    let ceiling = min(limit, base * (1 << min(failures - 1, 16)))
    return ceiling * (0.5 + random / 2)
  }
}

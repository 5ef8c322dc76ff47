/// When to ask a registry again after a transient failure: bounded exponential back-off with jitter.
package struct RetryPolicy: Sendable, Equatable {
  /// The total number of attempts at a request that makes no progress.
  package var attempts = 6
  package var base: Duration = .milliseconds(500)
  package var limit: Duration = .seconds(20)
  /// The longest `Retry-After` to wait for. If a registry asks for more, the request fails.
  package var longestRetryAfter: Duration = .seconds(60)

  package init() {}

  /// - Parameters:
  ///   - failures: how many attempts have failed, 1 at first.
  ///   - retryAfter: what the registry asked for.
  ///   - random: 0..<1.
  /// - Returns: how long to wait, or nil to give up.
  package func delay(afterFailures failures: Int, retryAfter: Duration?, random: Double) -> Duration? {
    guard failures < attempts else { return nil }
    if let retryAfter { return retryAfter > longestRetryAfter ? nil : retryAfter }
    let ceiling = min(limit, base * (1 << min(failures - 1, 16)))
    return ceiling * (0.5 + random / 2)
  }
}

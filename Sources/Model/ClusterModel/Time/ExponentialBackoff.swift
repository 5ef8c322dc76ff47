/// The delays between retries: each is twice the one before, up to a limit.
package struct ExponentialBackoff: Sendable, Equatable {
  private let range: ClosedRange<Duration>
  /// The delay that the next call of `next()` returns.
  package private(set) var delay: Duration

  /// - Parameter range: from the first delay to the longest.
  package init(_ range: ClosedRange<Duration>) {
    self.range = range
    delay = range.lowerBound
  }

  package mutating func next() -> Duration {
    defer { delay = min(delay * 2, range.upperBound) }
    return delay
  }

  package mutating func reset() { delay = range.lowerBound }
}

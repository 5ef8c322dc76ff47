package import ClusterModel

/// Throttles unauthenticated callers that keep failing, so that they cannot keep a manager busy. Guessing a token is
/// not the concern, since it has 128 bits.
///
/// Each source address may fail `burst` times at once, and then once per `interval`. Successful calls are not slowed.
package struct JoinThrottle: Sendable {
  package static let burst = 10
  package static let interval = Duration.seconds(6)
  /// The limit of concurrent attempts from one address. The rate limit counts only attempts that have already failed.
  package static let mostAtOnce = 32
  /// The most addresses to track. Beyond that, the address whose penalty ends first is dropped.
  static let mostSources = 1024

  /// When each source address's penalty ends. Every failed attempt extends the penalty by `interval`.
  private var busyUntil: [String: ContinuousClock.Instant] = [:]
  private var underWay: [String: Int] = [:]

  package init() {}

  /// Starts an attempt, which the caller must finish with `ended`.
  /// - Throws: `resourceExhausted` if this source must wait. No attempt is started then.
  package mutating func began(_ source: String, now: ContinuousClock.Instant) throws(WarrenError) {
    let limit = Duration.nanoseconds(Self.interval.nanoseconds * Int64(Self.burst))
    if let end = busyUntil[source], end - now >= limit {
      throw WarrenError(
        .resourceExhausted,
        "too many attempts to join failed from \(source); wait a minute, then try again with a valid token")
    }
    if underWay[source, default: 0] >= Self.mostAtOnce {
      throw WarrenError(
        .resourceExhausted, "too many attempts to join are under way from \(source); try again in a moment")
    }
    underWay[source, default: 0] += 1
  }

  package mutating func ended(_ source: String, failed: Bool, now: ContinuousClock.Instant) {
    let rest = underWay[source, default: 1] - 1
    underWay[source] = rest > 0 ? rest : nil
    guard failed else { return }
    busyUntil[source] = max(busyUntil[source] ?? now, now) + Self.interval
    guard busyUntil.count > Self.mostSources, let quietest = busyUntil.min(by: { $0.value < $1.value }) else { return }
    busyUntil[quietest.key] = nil
  }
}

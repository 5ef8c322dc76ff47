package import ClusterModel

/// Keeps strangers that are refused again and again from keeping a manager busy. A token cannot be guessed anyhow: it
/// has 128 bits.
///
/// Each source (an address) may fail `burst` times at once and then once per `interval`; who does not fail is not
/// slowed.
package struct JoinThrottle: Sendable {
  package static let burst = 10
  package static let interval = Duration.seconds(6)
  /// Attempts of one source that may be under way: until they end nobody knows which of them fail.
  package static let mostAtOnce = 32
  /// Sources that are remembered; the one that has been quiet longest is forgotten first.
  static let mostSources = 1024

  /// Until when each source's failures reach, were they spread out at one per `interval`.
  private var busyUntil: [String: ContinuousClock.Instant] = [:]
  private var underWay: [String: Int] = [:]

  package init() {}

  /// An attempt, of which `ended` has to be told.
  /// - Throws: `resourceExhausted` when this source has to wait; the attempt has not begun then.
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

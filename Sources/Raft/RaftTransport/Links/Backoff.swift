/// The delays between attempts to connect to a member. The first three attempts are fast ("hurried"), with delays of 0,
/// 2 and 3 ms. After that the delay starts at 10 ms and doubles up to 1 s, with 25% jitter.
package struct Backoff: Sendable {
  package static let hurried: [Duration] = [.zero, .milliseconds(2), .milliseconds(3)]
  private static let first = Duration.milliseconds(10)
  private static let longest = Duration.seconds(1)

  /// A token bucket limits how often the backoff is reset: 8 times in a burst, then once every 250 ms.
  private static let hurries = 8
  private static let hurryInterval = Duration.milliseconds(250)

  private var step = 0
  private var hurriesLeft = hurries
  private var countedAt = Duration.zero

  package init() {}

  /// Resets the backoff, so that the next attempts are fast. Call it when the peer may have restarted or died. Resets
  /// are rate-limited, or a peer that closes every new connection would cause a busy loop. The limit allows bursts,
  /// because a dying peer closes several connections and each causes a reset, and another crash may follow.
  /// - Returns: whether the backoff was reset.
  package mutating func hurry(at now: Duration) -> Bool {
    let earned = Int((now - countedAt) / Self.hurryInterval)
    if earned > 0 {
      hurriesLeft = min(Self.hurries, hurriesLeft + earned)
      countedAt = now
    }
    guard hurriesLeft > 0 else { return false }
    hurriesLeft -= 1
    step = 0
    return true
  }

  /// Resets the backoff after a connection has ended. If the rate limit prevents a reset, skips the fast attempts.
  package mutating func ended(at now: Duration) { if !hurry(at: now) { step = max(step, Self.hurried.count) } }

  /// Whether the latest attempt was one of the fast ones.
  package var isHurried: Bool { step <= Self.hurried.count }

  package mutating func next(_ generator: inout some RandomNumberGenerator) -> Duration {
    defer { step += 1 }
    if step < Self.hurried.count { return Self.hurried[step] }
    let doublings = min(step - Self.hurried.count, 7)
    return min(Self.first * (1 << doublings), Self.longest) * Double.random(in: 0.75...1.25, using: &generator)
  }
}

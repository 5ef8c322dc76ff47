import ClusterModel

/// A pause of a volume's writers that took more than half of its time limit. This is an early warning: if the data
/// keeps growing, the pause will reach the limit and the copy will fail.
struct LongFreeze: CustomStringConvertible {
  private let duration: Duration
  private let limit: Duration

  init?(_ duration: Duration, limit: Duration) {
    guard duration > limit / 2 else { return nil }
    self.duration = duration
    self.limit = limit
  }

  var description: String { "froze its writers for \(Self.text(duration)), and fails at \(Self.text(limit))" }

  var suggestedLimit: String { Self.text(limit * 2) }

  private static func text(_ duration: Duration) -> String {
    let milliseconds = Int((duration / .milliseconds(1)).rounded(.up))
    return milliseconds % 1000 == 0 ? "\(milliseconds / 1000)s" : "\(milliseconds)ms"
  }
}

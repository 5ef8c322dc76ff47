/// Durations as users read and write them.
package enum DurationText {
  /// Formats an age or an elapsed time with its one or two largest units: `3d4h`, `5m`, `12s`.
  package static func format(_ duration: Duration) -> String {
    let seconds = max(0, duration.components.seconds)
    let parts = [(seconds / 86_400, "d"), (seconds / 3600 % 24, "h"), (seconds / 60 % 60, "m"), (seconds % 60, "s")]
    guard let first = parts.firstIndex(where: { $0.0 > 0 }) else { return "0s" }
    let second =
      first + 1 < parts.count && parts[first + 1].0 > 0 && parts[first].0 < 10
      ? "\(parts[first + 1].0)\(parts[first + 1].1)" : ""
    return "\(parts[first].0)\(parts[first].1)\(second)"
  }
}

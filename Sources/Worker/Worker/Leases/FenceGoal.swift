/// The desired state of a network namespace's fence, the firewall rule that drops traffic when a lease expires. The
/// cases are ordered from strictest to most permissive. If a namespace has several goals, the strictest applies.
enum FenceGoal: Comparable, Sendable {
  case closed
  /// No lease has been granted yet. An existing fence is left alone, and closes when its timer expires.
  case unchanged
  /// Open for one lease duration, counted from this time.
  case open(from: Duration)
  case absent
}

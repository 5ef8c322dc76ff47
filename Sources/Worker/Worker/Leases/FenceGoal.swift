/// The desired state of a network namespace's fence. The cases are ordered strictest first, and the strictest of
/// several goals applies.
enum FenceGoal: Comparable, Sendable {
  case closed
  /// No grantor has answered yet. An existing fence is left alone, and closes when its timer expires.
  case unchanged
  /// Open for one lease duration, counted from this time.
  case open(from: Duration)
  case absent
}

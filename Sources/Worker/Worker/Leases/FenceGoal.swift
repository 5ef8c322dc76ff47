/// What the fence of a network namespace should do. Of several goals the least, which is the strictest, counts.
enum FenceGoal: Comparable, Sendable {
  case closed
  /// No grantor has answered yet. A fence that exists runs out.
  case unchanged
  /// For one lease from this time.
  case open(from: Duration)
  case absent
}

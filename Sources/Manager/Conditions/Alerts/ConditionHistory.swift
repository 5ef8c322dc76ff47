import ClusterModel

/// Tracks how long each condition has lasted. It sums tick intervals, so setting the wall clock does not affect alerts.
struct ConditionHistory {
  struct Entry {
    let since: Timestamp
    var lasted: Duration
    var criticalFor = Duration.zero
    var absentFor = Duration.zero
  }

  /// A receiver is alerted only after a condition has lasted for some time. If the condition disappears for at most
  /// `longestBreak`, that timer is not reset.
  private static let longestBreak = Duration.seconds(10)

  private(set) var current: [Condition] = []
  private(set) var entries: [String: Entry] = [:]
  /// The time between the last two observations.
  private(set) var step = Duration.zero
  private var isFirst = true

  mutating func observe(_ conditions: [Condition], after step: Duration, now: Timestamp) {
    var next: [String: Entry] = [:]
    for condition in conditions {
      guard var entry = entries[condition.id] else {
        // A new leader counts from the condition's start. Otherwise frequent elections could delay an alert for ever.
        next[condition.id] = Entry(since: condition.since, lasted: isFirst ? now - condition.since : .zero)
        continue
      }
      entry.lasted += step
      entry.criticalFor = condition.severity == .critical ? entry.criticalFor + step : .zero
      // An effect gets a receiver's whole delay to end by itself, once its cause has ended.
      if condition.isExplained { entry = Entry(since: entry.since, lasted: .zero) }
      entry.absentFor = .zero
      next[condition.id] = entry
    }
    for (id, var entry) in entries where next[id] == nil {
      entry.absentFor += step
      if entry.absentFor <= Self.longestBreak { next[id] = entry }
    }
    entries = next
    current = conditions
    self.step = step
    isFirst = false
  }
}

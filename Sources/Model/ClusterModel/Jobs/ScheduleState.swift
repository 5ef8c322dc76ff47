/// How far a job is in its schedule. It is stored in one transaction with each run, so no leader repeats a time.
package struct ScheduleState: Hashable, Sendable {
  /// Nil while the job is stopped.
  package var nextRunAt: Timestamp?
  /// The expression and time zone that `nextRunAt` is from.
  package var basis = ""
  /// When the schedule took effect. No earlier time is run, whatever a clock says after a boot.
  package var since = Timestamp.epoch
  /// Sorted and disjoint. They contain every time that has been run. The latest time alone would not do: after a clock
  /// was years ahead, the job would wait for years.
  package var used: [ClosedRange<Timestamp>] = []

  package init() {}
}

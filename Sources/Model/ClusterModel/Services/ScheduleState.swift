/// Tracks which times of a job's cron schedule have been run. It is updated in the transaction that starts each run, so
/// that a new leader never repeats a run.
package struct ScheduleState: Hashable, Sendable {
  /// Nil while the job is stopped.
  package var nextRunAt: Timestamp?
  /// The expression and time zone from which `nextRunAt` was computed.
  package var basis = ""
  /// When the schedule took effect. No run is started for an earlier time, even if the clock is wrong after a boot.
  package var since = Timestamp.epoch
  /// Sorted, disjoint time ranges that contain every scheduled time already run. A single "last run" time would not be
  /// enough: one run with a clock that was years ahead would block the job for years.
  package var used: [ClosedRange<Timestamp>] = []

  package init() {}
}

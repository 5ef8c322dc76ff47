/// A job's position in its schedule. It is stored in the same transaction as each run, so that no leader runs a
/// scheduled time twice.
package struct ScheduleState: Hashable, Sendable {
  /// Nil while the job is stopped.
  package var nextRunAt: Timestamp?
  /// The expression and time zone from which `nextRunAt` was computed.
  package var basis = ""
  /// When the schedule took effect. No earlier time is run, even if a clock is wrong after a boot.
  package var since = Timestamp.epoch
  /// Sorted, disjoint ranges that contain every scheduled time which has been run. Keeping only the latest time would
  /// not do: after a clock had been years ahead, the job would wait for years.
  package var used: [ClosedRange<Timestamp>] = []

  package init() {}
}

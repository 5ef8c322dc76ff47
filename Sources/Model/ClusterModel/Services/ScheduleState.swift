/// A job's position in its schedule. It is stored in the same transaction as each run, so that no leader runs a
/// scheduled time twice.
package struct ScheduleState: Hashable, Sendable {
  /// Nil while the job is stopped.
  package var nextRunAt: Timestamp?
  /// The expression and time zone from which `nextRunAt` was computed.
  package var basis = ""
  /// When the schedule took effect. No run is started for an earlier time, even if the clock is wrong after a boot.
  package var since = Timestamp.epoch
  /// Sorted, disjoint ranges that cover every scheduled time that has been run. Storing only the latest time is not
  /// enough: if the clock had once been years ahead, the job would then wait for years.
  package var used: [ClosedRange<Timestamp>] = []

  package init() {}
}

package import ClusterModel

/// When a backup is due, and when it is overdue.
package struct BackupTiming {
  /// After these, a failed backup waits for the schedule: each attempt may freeze the service. Together they outlast
  /// the 30 minutes after which restic takes a lock for stale.
  private static let retryDelays: [Duration] = [.seconds(120), .seconds(600), .seconds(1800), .seconds(7200)]
  private let timetable: Timetable

  /// A node without the time zone's data uses UTC, since a backup at another hour is better than none.
  package init?(_ schedule: JobSchedule) {
    guard let timetable = (try? Timetable(schedule)) ?? (try? Timetable(JobSchedule(schedule.expression))) else {
      return nil
    }
    self.timetable = timetable
  }

  /// Times that were missed give one backup, at once.
  /// - Parameter since: when the subject was first covered.
  package func isDue(_ record: BackupRecord?, since: Timestamp, now: Timestamp) -> Bool {
    let last = record?.attemptedAt ?? since
    // The clock was set back, and would not reach the next time for long.
    if last - now > .seconds(3600) { return true }
    if let record, Self.isRetryDue(record, now: now) { return true }
    return timetable.next(after: last).map { $0 <= now } ?? false
  }

  package static func isRetryDue(_ record: BackupRecord, now: Timestamp) -> Bool {
    guard let last = record.attemptedAt, retryDelays.indices.contains(record.failures - 1) else { return false }
    return now - last >= retryDelays[record.failures - 1]
  }

  /// When the backup that follows this success is overdue. It may take one period, from 10 minutes to 6 hours.
  package func deadline(after success: Timestamp) -> Timestamp? {
    guard let due = timetable.next(after: success), let following = timetable.next(after: due) else { return nil }
    return due + min(max(following - due, .seconds(600)), .seconds(6 * 3600))
  }
}

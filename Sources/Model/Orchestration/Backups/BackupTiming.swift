package import ClusterModel

/// Computes from a schedule when a backup is due, and when it is overdue.
package struct BackupTiming {
  /// The delays between retries of a failed backup. Retries are few, because each one may freeze the service; after the
  /// last, the backup waits for its next scheduled time. The delays total more than 30 minutes, the age at which restic
  /// treats a lock left by a failed attempt as stale.
  private static let retryDelays: [Duration] = [.seconds(120), .seconds(600), .seconds(1800), .seconds(7200)]
  private let timetable: Timetable

  /// A node without the time zone's data uses UTC, since a backup at another hour is better than none.
  package init?(_ schedule: JobSchedule) {
    guard let timetable = (try? Timetable(schedule)) ?? (try? Timetable(JobSchedule(schedule.expression))) else {
      return nil
    }
    self.timetable = timetable
  }

  /// Whether a backup is due. Several missed scheduled times result in only one backup.
  /// - Parameter since: when backups of this data to this destination were first enabled.
  package func isDue(_ record: BackupRecord?, since: Timestamp, now: Timestamp) -> Bool {
    let last = record?.attemptedAt ?? since
    // A last attempt in the future means that the clock was set back. Back up now instead of waiting for that date.
    if last - now > .seconds(3600) { return true }
    if let record, Self.isRetryDue(record, now: now) { return true }
    return timetable.next(after: last).map { $0 <= now } ?? false
  }

  package static func isRetryDue(_ record: BackupRecord, now: Timestamp) -> Bool {
    guard let last = record.attemptedAt, retryDelays.indices.contains(record.failures - 1) else { return false }
    return now - last >= retryDelays[record.failures - 1]
  }

  /// Makes a failed backup wait for its next scheduled time.
  package static func skipRetries(of record: inout BackupRecord) {
    record.failures = max(record.failures, retryDelays.count + 1)
  }

  /// The time at which the backup that follows `success` becomes overdue: its scheduled time plus a grace period. The
  /// grace period is one interval of the schedule, but at least 10 minutes and at most 6 hours.
  package func deadline(after success: Timestamp) -> Timestamp? {
    guard let due = timetable.next(after: success), let following = timetable.next(after: due) else { return nil }
    return due + min(max(following - due, .seconds(600)), .seconds(6 * 3600))
  }
}

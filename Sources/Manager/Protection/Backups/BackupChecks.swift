import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration
import Restic

/// Decides when a destination is checked, and tracks known damage to its data. Pure.
enum BackupChecks {
  /// Returns the part of the repository that is due for verification. There is one part per day of `verifyEvery`.
  static func dueSubset(at destination: BackupDestination, now: Timestamp, in view: StoreView) -> Restic.Subset? {
    guard destination.verifyEvery > .zero else { return nil }
    let parts = parts(at: destination)
    let interval = interval(at: destination)
    let record = view.backupRecord(BackupRecord.check, at: destination.id)
    // A time in the future means that the clock was set back.
    let hasPassed = { (time: Timestamp) in now - time >= interval || time - now > .seconds(3600) }
    guard hasPassed(record.progress?.partReadAt ?? destination.meta.createdAt) else { return nil }
    if !record.error.isEmpty, record.attemptedAt.map(hasPassed) == false {
      guard record.damage == nil, BackupTiming.isRetryDue(record, now: now) else { return nil }
    }
    let read = record.progress.flatMap { $0.parts == parts ? $0.partsRead : nil } ?? 0
    return Restic.Subset(read + 1, of: parts)
  }

  /// The time between the checks of two parts.
  static func interval(at destination: BackupDestination) -> Duration {
    destination.verifyEvery / parts(at: destination)
  }

  private static func parts(at destination: BackupDestination) -> Int {
    min(max(Int(destination.verifyEvery / .seconds(86_400)), 1), Restic.Subset.mostParts)
  }

  /// Records damage, and restarts verification from the first part. Only rereading all data clears the damage.
  static func noteDamage(
    _ text: String, at destination: BackupDestination.ID, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    var record = transaction.view.backupRecord(BackupRecord.check, at: destination)
    guard record.meta.version != 0 else { return }
    record.damage = BackupDamage(text.clipped(toBytes: 1024), foundAt: record.damage?.foundAt ?? now)
    record.progress?.partsRead = 0
    try transaction.put(record)
  }

  /// Records that a check could not read this subset. A failure to read all data is kept, since it asks for more.
  static func noteFailedRead(
    _ subset: Restic.Subset, error: String, at destination: BackupDestination.ID, in transaction: inout StoreTransaction
  ) throws {
    var record = transaction.view.backupRecord(BackupRecord.check, at: destination)
    var progress = record.progress ?? CheckProgress()
    guard record.meta.version != 0, subset == .all || progress.failedRead?.parts != 1 else { return }
    progress.failedRead = FailedRead(part: subset.number, of: subset.parts, error: error.clipped(toBytes: 1024))
    // The scheduled checks then have to read all parts again to clear the failure.
    if subset == .all { progress.partsRead = 0 }
    record.progress = progress
    try transaction.put(record)
  }

  /// - Parameter start: when the read of this subset began.
  static func noteRead(
    _ subset: Restic.Subset, at destination: BackupDestination.ID, start: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    var record = transaction.view.backupRecord(BackupRecord.check, at: destination)
    var progress = record.progress ?? CheckProgress()
    let isNext = subset.number == 1 || progress.parts == subset.parts && progress.partsRead == subset.number - 1
    guard record.meta.version != 0, isNext else { return }
    progress.parts = subset.parts
    progress.partsRead = subset.number % subset.parts
    progress.partReadAt = start
    let failed = progress.failedRead.map { Restic.Subset($0.part, of: $0.parts) }
    if subset == failed || subset.number == subset.parts { progress.failedRead = nil }
    if subset.number == subset.parts {
      progress.allReadAt = start
      // Clear the damage only if it was found before this read began. A restore may since have found damage in data
      // that this check had already read.
      if record.damage.map({ $0.foundAt <= start }) == true { record.damage = nil }
    }
    record.progress = progress
    try transaction.put(record)
  }
}

extension StoreView {
  /// A failed result that describes the destination's known damage, or nil if there is none.
  func damageResult(at destination: BackupDestination) -> BackupRecord? {
    guard let damage = backupRecord(BackupRecord.check, at: destination.id).damage else { return nil }
    var result = BackupRecord(BackupRecord.check, at: destination.id)
    result.fail(
      "damage was found at \(damage.foundAt.inWholeSeconds), and new backups may share it; "
        + "run 'warren backup repair \(destination.name)'")
    return result
  }
}

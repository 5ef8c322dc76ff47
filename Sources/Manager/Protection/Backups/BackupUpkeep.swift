package import ClusterModel
package import ClusterStore
import Orchestration

/// Finds the scheduled checks and prunes of a destination that have neither succeeded nor failed. Pure.
package enum BackupUpkeep {
  package struct Work {
    /// `BackupRecord.check` or `BackupRecord.pruning`.
    package let subject: String
    package let dueAt: Timestamp
  }

  package static func waiting(at destination: BackupDestination, in view: StoreView) -> [Work] {
    let check = view.backupRecord(BackupRecord.check, at: destination.id)
    // Damage stops both until a repair.
    guard check.damage == nil else { return [] }
    var waiting: [Work] = []
    // The destination's last change may have turned the checks on.
    if destination.verifyEvery > .zero, check.error.isEmpty {
      let last = max(check.progress?.partReadAt ?? .epoch, destination.meta.updatedAt)
      waiting.append(Work(subject: BackupRecord.check, dueAt: last + BackupChecks.interval(at: destination)))
    }
    let pruning = view.backupRecord(BackupRecord.pruning, at: destination.id)
    let last = pruning.attemptedAt ?? destination.meta.createdAt
    let saved = view.backupRecord(BackupRecord.state, at: destination.id).succeededAt
    // A prune follows each backup.
    if destination.isPrunedAutomatically, pruning.error.isEmpty, let saved, saved > last,
      let due = BackupTiming(destination.schedule)?.deadline(after: last)
    {
      waiting.append(Work(subject: BackupRecord.pruning, dueAt: due))
    }
    return waiting
  }
}

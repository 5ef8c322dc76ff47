import ClusterModel
import ClusterStore
import Orchestration

/// When a repository is pruned, and of which snapshots.
enum BackupPruning {
  /// Pruning locks the repository, so it waits until the nodes have been quiet for a while.
  static func isPruningDue(at destination: BackupDestination.ID, now: Timestamp, in view: StoreView) -> Bool {
    let pruning = view.backupRecord(BackupRecord.pruning, at: destination)
    let records = view.backupRecords.filter { $0.destinationID == destination }
    let isBusy = records.contains { record in
      let isUp = view.volume(VolumeID(record.subject))?.nodeID.flatMap(view.node)?.state == .ready
      return record.isRunning && isUp || (Duration.zero ..< .seconds(15)).contains(now - record.meta.updatedAt)
    }
    if isBusy { return false }
    let hasNews = records.contains {
      !$0.snapshotID.isEmpty && $0.error.isEmpty && $0.meta.version > pruning.meta.version
    }
    return hasNews || BackupTiming.isRetryDue(pruning, now: now)
  }

  /// Only snapshots of this cluster since its last restore can expire, and only of volumes that it still backs up.
  /// Volumes go by id, so a new one of an old name starts a series of its own.
  static func expired(
    of snapshots: [BackupSnapshot], at destination: BackupDestination.ID, now: Timestamp, in view: StoreView
  ) throws(WarrenError) -> [BackupSnapshot] {
    guard let keep = view.backupDestinations[destination]?.keep else { return [] }
    let retention = try BackupRetention(keep)
    let own = snapshots.filter { $0.cluster == view.cluster?.id && $0.generation == view.cluster?.backupGeneration }
    let expired = Dictionary(grouping: own) { $0.volumeID?.rawValue ?? BackupRecord.state }.flatMap { subject, series in
      retention.expired(of: series, lastGood: view.backupRecord(subject, at: destination).snapshotID, now: now)
    }
    // While one volume of a service keeps failing, a restore needs the others as they were at its last success.
    let lastGood = Set(view.backupRecords.map(\.snapshotID))
    let moments = Set(own.filter { $0.members > 1 && lastGood.contains($0.id) }.map(\.moment))
    return expired.filter { !moments.contains($0.moment) }
  }
}

import ClusterModel
import ClusterStore
import Orchestration

extension StoreView {
  /// Pruning locks the repository, so it waits until the nodes have been quiet for a while.
  func isPruningDue(at destination: BackupDestination.ID, now: Timestamp) -> Bool {
    let pruning = backupRecord(BackupRecord.pruning, at: destination)
    let records = backupRecords.filter { $0.destinationID == destination }
    let isBusy = records.contains { record in
      let isUp = volume(VolumeID(record.subject))?.nodeID.flatMap(node)?.state == .ready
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
  func expired(
    of snapshots: [BackupSnapshot], at destination: BackupDestination.ID, now: Timestamp
  ) throws(WarrenError) -> [BackupSnapshot] {
    guard let keep = backupDestinations[destination]?.keep else { return [] }
    let retention = try BackupRetention(keep)
    let own = snapshots.filter { $0.cluster == cluster?.id && $0.generation == cluster?.backupGeneration }
    let expired = Dictionary(grouping: own) { $0.volumeID?.rawValue ?? BackupRecord.state }.flatMap { subject, series in
      retention.expired(of: series, lastGood: backupRecord(subject, at: destination).snapshotID, now: now)
    }
    // While one volume of a service keeps failing, a restore needs the others as they were at its last success.
    let lastGood = Set(backupRecords.map(\.snapshotID))
    let moments = Set(own.filter { $0.members > 1 && lastGood.contains($0.id) }.map(\.moment))
    return expired.filter { !moments.contains($0.moment) }
  }
}

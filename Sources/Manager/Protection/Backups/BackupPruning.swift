package import ClusterModel
package import ClusterStore
import Orchestration

/// Decides when a repository is pruned, and which snapshots are removed.
enum BackupPruning {
  /// How long a damaged snapshot is kept after a repair, so that its readable files can still be restored.
  static let damagedPeriod = Duration.seconds(7 * 86_400)

  /// Whether to prune now. Pruning locks the repository, so it is due only after a pause in the nodes' backups.
  static func isPruningDue(at destination: BackupDestination.ID, now: Timestamp, in view: StoreView) -> Bool {
    let pruning = view.backupRecord(BackupRecord.pruning, at: destination)
    let records = view.backupRecords.filter { $0.destinationID == destination && $0.subject != BackupRecord.check }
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

  /// Returns the snapshots to remove. The retention policy applies only to snapshots that this cluster made since its
  /// last restore, and only to volumes that are still backed up. It applies per volume id, so a new volume with an old
  /// name is counted separately.
  static func expired(
    of snapshots: [BackupSnapshot], at destination: BackupDestination.ID, now: Timestamp, in view: StoreView
  ) throws(WarrenError) -> [BackupSnapshot] {
    guard let keep = view.backupDestinations[destination]?.keep else { return [] }
    let retention = try BackupRetention(keep)
    let own = snapshots.markingSuperseded(record: view.volume).filter { snapshot in
      let isSinceRestore = snapshot.cluster == view.cluster?.id && snapshot.generation == view.cluster?.backupGeneration
      return isSinceRestore && !snapshot.isDamaged && snapshot.kind != .image
    }
    let expired = Dictionary(grouping: own) { $0.volumeID?.rawValue ?? BackupRecord.state }.flatMap { subject, series in
      retention.expired(of: series, lastGood: view.backupRecord(subject, at: destination).snapshotID, now: now)
    }
    // Keep all snapshots taken together with a volume's last good one, in case that volume's backups keep failing.
    let lastGood = Set(view.backupRecords.map(\.snapshotID))
    let moments = Set(own.filter { $0.members > 1 && lastGood.contains($0.id) }.map(\.moment))
    let damaged = replacedDamaged(of: snapshots, in: view).filter { now - ($0.markedDamagedAt ?? now) > damagedPeriod }
    let held = heldByUpdates(own, at: destination, now: now, in: view)
    let removed = expired.filter { !moments.contains($0.moment) && !held.contains($0.id) } + damaged
    let removedIDs = Set(removed.map(\.id))
    let needed = Set(snapshots.filter { !removedIDs.contains($0.id) }.flatMap(\.images))
    // Keep an unreferenced image for a day, because an image is saved before the cluster state that refers to it.
    let images = snapshots.filter { $0.kind == .image && $0.cluster == view.cluster?.id }.filter { image in
      let isOld = now - image.time > .seconds(86_400)
      let isInUse = needed.contains(image.shortID) || lastGood.contains(image.id)
      return isOld && !isInUse && !removedIDs.contains(image.id)
    }
    return removed + images
  }

  /// The ids of the snapshots that are needed to restore the data from before a recently failed update.
  private static func heldByUpdates(
    _ snapshots: [BackupSnapshot], at destination: BackupDestination.ID, now: Timestamp, in view: StoreView
  ) -> Set<String> {
    let name = view.backupDestinations[destination]?.name
    let times = view.operations.compactMap(\.unprovenUpdate).filter { $0.backupDestination == name }.compactMap(
      \.backupTime)
    let held = times.filter { now - $0 < StackUpdate.backupHold }.flatMap { time in
      snapshots.filter { $0.isUsable(at: time) }.sorted { $0.time > $1.time }.distinct(by: \.volumeID)
    }
    return Set(held.map(\.id))
  }

  /// The cluster's damaged snapshots for which a newer, intact snapshot of the same data exists.
  static func replacedDamaged(of snapshots: [BackupSnapshot], in view: StoreView) -> [BackupSnapshot] {
    let own = snapshots.markingSuperseded(record: view.volume).filter(view.hasMade)
    let whole = own.filter { !($0.isDamaged || $0.isEmpty || $0.isIncomplete || $0.isRewritten || $0.isSuperseded) }
    return own.filter { old in
      old.isDamaged && whole.contains { $0.isOfSameData(as: old) && $0.time > old.time }
    }
  }
}

extension BackupSnapshot {
  /// Compares volume ids, not names: a moved volume keeps its id, and a new volume may reuse an old name.
  fileprivate func isOfSameData(as other: BackupSnapshot) -> Bool {
    volumeID == other.volumeID && (volumeID != nil || name == other.name)
  }
}

extension StoreView {
  /// An unfinished restore or restore drill, if any. Pruning must wait for it, because it takes no repository lock and
  /// may be reading an expired snapshot.
  package var operationReadingBackups: ClusterOperation? {
    operations.first { [.restoreBackup, .drill].contains($0.kind) && !$0.isFinished }
  }
}

extension StackUpdate {
  /// How long the backup from before a failed deploy is protected from pruning.
  static let backupHold = Duration.seconds(7 * 86_400)
}

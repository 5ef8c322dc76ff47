package import ClusterModel
package import ClusterStore
import DataRules

package enum BackupRecords {
  /// Creates a record for each volume that is backed up, and removes stale records. The first backup's deadline counts
  /// from the record's creation. Also stores in each volume the policy that it inherits from its services.
  static func alignBackups(in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let isUsed =
      !view.backupDestinations.isEmpty || !view.backupRecords.isEmpty
      || view.services.contains { !$0.spec.backups.isEmpty || $0.spec.isDisposable }
      || view.volumes.contains { $0.inheritedBackup != nil }
    guard isUsed else { return }
    let coverage = BackupCoverage(view)
    for entry in coverage.entries where entry.inherited != entry.item.volume.inheritedBackup {
      guard var volume = view.volume(entry.item.volume.id) else { continue }
      volume.inheritedBackup = entry.inherited
      try transaction.put(volume)
    }
    let wanted = view.backupDestinations.flatMap { destination in
      let volumes = coverage.covered(by: destination).map(\.item.volume.id.rawValue)
      let others = [BackupRecord.state, BackupRecord.pruning, BackupRecord.check]
      let images = ImageBackups.images(for: destination, in: view).map(ImageBackups.subject)
      let drills = Drills.stacks(at: destination, coverage, in: view).map { BackupRecord.drillPrefix + $0 }
      return (volumes + others + images + drills).map { BackupRecord($0, at: destination.id) }
    }
    let ids = Set(wanted.map(\.id))
    for record in view.backupRecords where !ids.contains(record.id) { try transaction.remove(record) }
    for record in wanted where transaction.view.backupRecords[record.id] == nil { try transaction.put(record) }
  }

  /// Stores the outcome of a backup attempt. If the report has no successful backup, for example because the volume has
  /// just moved to that node, the stored success is kept.
  static func report(_ reported: BackupRecord, in transaction: inout StoreTransaction) throws {
    guard let stored = transaction.view.backupRecords[reported.id] else { return }
    var record = stored
    record.attemptedAt = reported.attemptedAt
    record.isRunning = reported.isRunning
    record.error = reported.error.clipped(toBytes: 2048)
    record.isIncomplete = reported.isIncomplete
    record.failures = reported.failures
    record.exclusion = reported.exclusion.clipped(toBytes: 512)
    let volume = record.error.isEmpty ? nil : transaction.view.volume(VolumeID(record.subject))
    record.title = record.error.isEmpty ? "" : title(of: record, volume: volume, in: transaction.view)
    record.stack = volume?.lastUsers.last?.stack ?? ""
    if reported.succeededAt != nil {
      record.lastDataAt = reported.lastDataAt
      record.warning = reported.warning.clipped(toBytes: 512)
      record.succeededAt = reported.succeededAt
      record.snapshotID = reported.snapshotID.clipped(toBytes: 64)
      record.sizeBytes = reported.sizeBytes
      record.frozenFor = reported.frozenFor
      record.sharesDisk = reported.sharesDisk
    }
    if record == stored { return }
    try transaction.put(record)
    guard let damage = reported.damage, reported.subject != BackupRecord.check else { return }
    // Ignore a late report of damage that was found before the last full read of the data.
    let check = transaction.view.backupRecord(BackupRecord.check, at: record.destinationID)
    if let read = check.progress?.allReadAt, damage.foundAt < read { return }
    // Cap the time, since the node's clock may be ahead. Damage dated in the future would not be cleared by a repair.
    let foundAt = min(damage.foundAt, stored.meta.updatedAt)
    try BackupChecks.noteDamage(damage.text, at: record.destinationID, now: foundAt, in: &transaction)
  }

  private static func title(of record: BackupRecord, volume: ClusterVolume?, in view: StoreView) -> String {
    let destination = view.backupDestinations[record.destinationID]?.name ?? ""
    let isUpkeep = [BackupRecord.check, BackupRecord.pruning].contains(record.subject)
    let subject = volume?.backupName ?? record.subject
    return isUpkeep ? "\(subject) of backup \(destination)" : "backup of \(subject) to \(destination)"
  }

  /// - Parameter sharesDisk: whether the repository is on the same disk as the leader's data; nil if not checked.
  package static func store(
    _ destination: BackupDestination, sharesDisk: Bool? = nil, in transaction: inout StoreTransaction
  ) throws {
    try destination.validate(in: transaction.view)
    try transaction.put(destination)
    try alignBackups(in: &transaction)
    var state = transaction.view.backupRecord(BackupRecord.state, at: destination.id)
    state.sharesDisk = sharesDisk ?? state.sharesDisk
    try transaction.put(state)
  }

  /// - Parameter policy: if nil, the volume inherits the policy of its services, or the default if they have none.
  package static func setBackupPolicy(
    _ policy: BackupPolicy?, of name: String, in transaction: inout StoreTransaction
  ) throws -> VolumeID {
    var volume = try transaction.view.findVolume(name)
    try policy?.validate()
    let obstacle = volume.obstacleToBackups ?? DisposableVolumes.obstacleToProtection(of: volume, in: transaction.view)
    if let policy, policy.method != .off, let obstacle {
      throw WarrenError(.failedPrecondition, "volume \(volume.name) cannot be backed up; \(obstacle)")
    }
    if volume.backup == policy { return volume.id }
    volume.backup = policy
    try transaction.put(volume)
    return volume.id
  }
}

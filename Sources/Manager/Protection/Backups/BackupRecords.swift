package import ClusterModel
package import ClusterStore
import DataRules

package enum BackupRecords {
  /// Creates a backup record for each covered volume, and removes stale records. A new record's age shows when the
  /// first backup is overdue. Also stores in each volume the policy that it inherits from its services.
  static func alignBackups(in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let isUsed =
      !view.backupDestinations.isEmpty || !view.backupRecords.isEmpty
      || view.services.contains { !$0.spec.backups.isEmpty } || view.volumes.contains { $0.inheritedBackup != nil }
    guard isUsed else { return }
    let coverage = BackupCoverage(view)
    for entry in coverage.entries where entry.inherited != entry.item.volume.inheritedBackup {
      var volume = entry.item.volume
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

  /// Stores the outcome of an attempt. If the node knows of no successful backup, as after a move, the stored success
  /// is kept.
  static func report(_ reported: BackupRecord, in transaction: inout StoreTransaction) throws {
    guard let stored = transaction.view.backupRecords[reported.id] else { return }
    var record = stored
    record.attemptedAt = reported.attemptedAt
    record.isRunning = reported.isRunning
    record.error = reported.error.clipped(toBytes: 2048)
    record.isIncomplete = reported.isIncomplete
    record.failures = reported.failures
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
    // The node's clock may be ahead, and damage with a time in the future would outlast its repair.
    let foundAt = min(damage.foundAt, stored.meta.updatedAt)
    try BackupChecks.noteDamage(damage.text, at: record.destinationID, now: foundAt, in: &transaction)
  }

  /// - Parameter sharesDisk: whether the repository is on the disk of the leader's data; nil if not checked.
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

  /// - Parameter policy: nil to use the services' policy, or else the default.
  package static func setBackupPolicy(
    _ policy: BackupPolicy?, of name: String, in transaction: inout StoreTransaction
  ) throws -> VolumeID {
    var volume = try transaction.view.findVolume(name)
    try policy?.validate()
    if let policy, policy.method != .off, let obstacle = volume.obstacleToBackups {
      throw WarrenError(.failedPrecondition, "volume \(volume.name) cannot be backed up; \(obstacle)")
    }
    if volume.backup == policy { return volume.id }
    volume.backup = policy
    try transaction.put(volume)
    return volume.id
  }
}

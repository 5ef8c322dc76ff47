package import ClusterModel
package import ClusterStore

package enum BackupReports {
  /// Stores a node's report, but only for the volumes that it has or mounts. Storing a report twice changes nothing.
  package static func store(
    _ records: [BackupRecord], from node: NodeID, in transaction: inout StoreTransaction
  ) throws {
    let view = transaction.view
    let own = records.filter { record in
      guard let volume = view.volume(VolumeID(record.subject)) else { return false }
      guard volume.options.isShared, volume.nodeID == nil else { return volume.nodeID == node }
      return view.tasks(onNode: node).contains { $0.volumeIDs.contains(volume.id) }
    }
    // Create missing records first, or the report would be lost. A node may get its backup plan before the records
    // exist, and it never resends a report that was acknowledged.
    if own.contains(where: { transaction.view.backupRecords[$0.id] == nil }) {
      try BackupRecords.alignBackups(in: &transaction)
    }
    for record in own {
      // Ignore a late "running" report: `backup run` may already have stored the result of this attempt.
      if record.isRunning, transaction.view.backupRecords[record.id]?.attemptedAt == record.attemptedAt { continue }
      try BackupRecords.report(record, in: &transaction)
    }
  }
}

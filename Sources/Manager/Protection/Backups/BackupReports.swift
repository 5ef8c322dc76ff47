package import ClusterModel
package import ClusterStore

package enum BackupReports {
  /// Stores a node's report, but only for the volumes on that node. Storing a report twice changes nothing.
  package static func store(
    _ records: [BackupRecord], from node: NodeID, in transaction: inout StoreTransaction
  ) throws {
    let own = records.filter { transaction.view.volume(VolumeID($0.subject))?.nodeID == node }
    // Create missing records first. A node may get its plan before the records exist, and never repeats a report that
    // was acknowledged.
    if own.contains(where: { transaction.view.backupRecords[$0.id] == nil }) {
      try BackupRecords.alignBackups(in: &transaction)
    }
    for record in own {
      // `backup run` may have stored the end of this attempt already.
      if record.isRunning, transaction.view.backupRecords[record.id]?.attemptedAt == record.attemptedAt { continue }
      try BackupRecords.report(record, in: &transaction)
    }
  }
}

import ClusterModel
import ClusterStore

/// Refuses a snapshot that would restore less than the user expects. Used by restores and drills. Pure.
struct SnapshotFitness {
  let listing: RestoreSources.Listing
  let view: StoreView

  /// Throws if the record may have a newer backup that is unreadable or missing.
  /// - Parameter chosen: nil if no snapshot of the record is listed.
  func requireNewest(_ chosen: BackupSnapshot?, of record: ClusterVolume) throws(WarrenError) {
    let newest = listing.snapshots.filter { $0.volumeID == record.id }.map(\.time).max() ?? .epoch
    let lastGood = listing.read.compactMap { view.backupRecord(record.id.rawValue, at: $0).succeededAt }.max()
    let unreadable = listing.unreadable.map { String($0.prefix(8)) }.abridgedList
    let problem: String
    if let lastGood, lastGood > newest + .seconds(1) {
      let fate = listing.unreadable.isEmpty ? "is gone from its repository" : "cannot be read"
      problem = "the newest backup of \(record.backupName), of \(lastGood.inWholeSeconds), \(fate)"
    } else if !listing.unreadable.isEmpty, record.hold == .lost || lastGood == nil && chosen != nil {
      // `lastGood` is no help here: a restored cluster has no record of backups that ended after its state was saved.
      problem = "snapshot \(unreadable) cannot be read, and may be the newest backup of \(record.backupName)"
    } else {
      return
    }
    let way = chosen.map {
      "to restore the one of \($0.timeText): warren backup restore \(record.backupName) --at \($0.timeText)"
    }
    let search = "it has no other; 'restic recover' may find its data in the repository"
    throw WarrenError(.failedPrecondition, "\(problem); \(way ?? search)")
  }

  /// Throws if a repair has marked the snapshot as damaged.
  func requireWhole(_ snapshot: BackupSnapshot) throws(WarrenError) {
    guard snapshot.isDamaged else { return }
    throw WarrenError(
      .dataLoss,
      "snapshot \(snapshot.shortID) of \(snapshot.name) is damaged; to get all that can be read: "
        + "warren backup restore \(snapshot.name) --at \(snapshot.timeText) --partial; "
        + "for other snapshots, see: warren backup snapshots")
  }

  /// Throws if the snapshot is empty but an earlier one had data. A database would silently start with no data.
  func requireData(in snapshot: BackupSnapshot, of record: ClusterVolume) throws(WarrenError) {
    guard let time = listing.snapshots.lastData(before: snapshot) else { return }
    let release = record.hold == .lost ? "; to start without it: warren volume release \(record.backupName)" : ""
    throw WarrenError(
      .failedPrecondition,
      "the newest backup of \(record.backupName) is empty, and that of \(time.inWholeSeconds) had data; "
        + "if the data was lost: warren backup restore \(record.backupName) --at \(time.inWholeSeconds)\(release)")
  }
}

import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Matches snapshots to the records of volumes and paths, and chooses the snapshots to restore.
///
/// A snapshot's tags are not trusted, because any node can write them. So host paths always come from the store.
struct SnapshotChoice {
  private let view: StoreView
  /// The usable snapshots, newest first, except that this cluster's snapshots come before those of other clusters.
  private let snapshots: [BackupSnapshot]
  /// The snapshots taken up to an hour after the `--at` time. A user who gave the start time of a backup may have meant
  /// one of these.
  private let nearMisses: [BackupSnapshot]
  /// The `--at` time given to `cluster restore`. It applies to data that is still lost, unless this request has a time.
  private let lostDataLimit: Timestamp?
  private let hasOwnLimit: Bool
  /// The snapshots that are passed over because restic has rewritten them.
  private let rewritten: [BackupSnapshot]

  init(_ listed: [BackupSnapshot], for request: RestoreRequest, in view: StoreView) {
    let current = listed.markingSuperseded(record: view.volume).filter { !$0.isSuperseded }
    let all = current.filter { !$0.isRewritten || request.acceptsRewritten }
    rewritten = request.acceptsRewritten ? [] : current.filter { $0.isRewritten && $0.isUsable(at: request.at) }
    self.view = view
    hasOwnLimit = request.at != nil
    lostDataLimit = request.at == nil ? view.firstRestoreOfLostData?.restore?.at : nil
    nearMisses = all.filter { !$0.isUsable(at: request.at) && $0.isUsable(at: request.at.map { $0 + .seconds(3600) }) }
    let confirmed = Set(all.filter { request.choices[$0.id] != nil }.map(\.name))
    let usable = all.filter { snapshot in
      if !snapshot.isUsable(at: request.at) || snapshot.kind == .state { return false }
      if request.scope == .lost, snapshot.cluster != view.cluster?.id { return false }
      // The user's confirmed choices never include a dump. Keep dumps anyway, so that the result can mention them.
      if request.scope == .stack, snapshot.kind == .dump, !confirmed.contains(snapshot.name) { return true }
      return request.choices.isEmpty || request.choices[snapshot.id] != nil
    }
    let sorted = usable.sorted { ($0.time, $0.id) > ($1.time, $1.id) }
    snapshots = sorted.filter(view.hasMade) + sorted.filter { !view.hasMade($0) }
  }

  /// Whether the user has chosen a time, instead of asking for the newest snapshot.
  func hasTimeLimit(for record: ClusterVolume) -> Bool { hasOwnLimit || record.hold == .lost && lostDataLimit != nil }

  /// Returns the stored record with this name. If the volume was deleted, builds a new record from its snapshot.
  func record(named name: String) throws(WarrenError) -> ClusterVolume? {
    if let record = try view.volumeIfAny(name) { return record }
    return (snapshots + rewritten).first { $0.name.lowercased() == name.lowercased() }.map(record)
  }

  /// Returns a stack's records: the data that its services mount or, for a deleted stack, all of its data that has a
  /// snapshot.
  func records(ofStack stack: String) -> [ClusterVolume] {
    let resolver = MountResolver(view)
    let services = view.services.filter { $0.spec.project == stack && !$0.deleting }
    let mounted = services.flatMap(resolver.data)
    var found = mounted.filter(\.isWritten).compactMap { view.volume($0.record.id) }
    for snapshot in snapshots + rewritten where snapshot.stack == stack && !found.contains(where: snapshot.isOf) {
      let record = record(of: snapshot)
      let isMounted =
        mounted.contains { $0.record.backupName == record.backupName }
        || services.contains { record.owner?.isOf($0) == true && record.nodeID == nil }
      if services.isEmpty || isMounted { found.append(record) }
    }
    var seen: Set<VolumeID> = []
    return found.filter { seen.insert($0.id).inserted }.sorted(on: \.backupName)
  }

  /// Picks each record's newest snapshot. For volumes backed up together, prefers the newest backup that has them all.
  func snapshots(of records: [ClusterVolume]) -> [VolumeID: BackupSnapshot] {
    let series = records.map(self.series(of:))
    let copied = series.filter { $0.first?.kind == .copy }
    func isWhole(_ snapshot: BackupSnapshot) -> Bool {
      snapshot.kind != .copy || copied.allSatisfy { $0.contains { $0.moment == snapshot.moment } }
        || snapshots.count { $0.moment == snapshot.moment } >= snapshot.members
    }
    var chosen: [VolumeID: BackupSnapshot] = [:]
    for (record, own) in zip(records, series) { chosen[record.id] = own.first(where: isWhole) ?? own.first }
    return chosen
  }

  /// The other records that were saved at the same moment as the snapshot chosen for this record.
  func records(savedWith record: ClusterVolume) -> [ClusterVolume] {
    let own = series(of: record)
    let whole = own.first { first in snapshots.count { $0.moment == first.moment } >= first.members }
    guard let chosen = whole ?? own.first, chosen.members > 1 else { return [] }
    return snapshots.filter { $0.moment == chosen.moment && !$0.isOf(record) }.map(self.record(of:))
  }

  /// If a snapshot newer than `chosen` was skipped because restic has rewritten it, returns a message that says so.
  func refusal(ofNewerThan chosen: BackupSnapshot?, of record: ClusterVolume) -> String? {
    guard let newest = rewritten.filter({ $0.isOf(record) }).max(by: { $0.time < $1.time }),
      newest.time > chosen?.time ?? .epoch
    else { return nil }
    return "restic has rewritten the snapshot of \(record.backupName) of \(newest.timeText), and its repair cuts "
      + "lost data out of files; if it was only tagged or copied, restore it with --accept-rewritten"
  }

  /// Messages about other snapshots that the user may have meant.
  func alternatives(to chosen: BackupSnapshot, of record: ClusterVolume) -> [String] {
    var texts = [refusal(ofNewerThan: chosen, of: record)].compactMap(\.self)
    if let next = nearMisses.filter({ $0.isOf(record) }).min(by: { $0.time < $1.time }) {
      texts.append("\(record.name) also has a snapshot of \(next.timeText), shortly after the time of --at")
    }
    if chosen.volumeID == record.id, let earlier = series(of: record).first(where: { $0.volumeID != record.id }),
      (Duration.zero ..< .seconds(7 * 86_400)).contains(chosen.time - earlier.time)
    {
      texts.append("\(record.name) was recreated; the data from before that needs --at \(earlier.timeText)")
    }
    return texts
  }

  private func series(of record: ClusterVolume) -> [BackupSnapshot] {
    let own = snapshots.filter { $0.isOf(record) }
    guard record.hold == .lost else { return own }
    return own.filter { $0.isUsable(at: lostDataLimit) || $0.generation == view.cluster?.backupGeneration }
  }

  private func record(of snapshot: BackupSnapshot) -> ClusterVolume {
    let stored = view.volumes.filter(snapshot.isOf).sorted(on: \.id)
    if let record = stored.first(where: { $0.owner?.isCurrent == true }) ?? stored.first { return record }
    var record = ClusterVolume(id: .random(), name: snapshot.name)
    guard let saved = snapshot.volume else { return record }
    record.owner = saved.owner
    record.origin = saved.origin
    record.labels = saved.labels
    record.lastUsers = saved.lastUsers.suffix(16)
    // Copy the options, so that `RestorePlan` recognizes a share or a device and refuses it. If it were restored as a
    // plain volume, it would no longer match its Compose file.
    record.options = saved.options
    return record
  }
}

extension BackupSnapshot {
  /// The snapshot's time, formatted so that passing it to `--at` selects this snapshot.
  var timeText: String { time.inWholeSeconds }

  fileprivate func isOf(_ record: ClusterVolume) -> Bool {
    if volumeID == record.id || name == record.backupName { return true }
    // Match an anonymous volume by its owner, since it gets another name each time that it is created.
    return volume?.owner.map { record.ownKey == .anonymous($0, on: node) } ?? false
  }
}

extension StoreView {
  /// Whether this cluster made the snapshot. False if it came from another cluster, a restored copy of this cluster, or
  /// a machine that was given up as lost.
  func hasMade(_ snapshot: BackupSnapshot) -> Bool {
    guard let cluster, snapshot.cluster == cluster.id else { return false }
    return snapshot.generation == cluster.backupGeneration || snapshot.time <= cluster.restoration?.at ?? .epoch
  }
}

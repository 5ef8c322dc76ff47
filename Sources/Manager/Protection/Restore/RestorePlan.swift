package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Decides which snapshots replace which data, and on which nodes. Pure.
package struct RestorePlan: Sendable {
  struct Item: Sendable {
    /// The record before the restore. For a deleted or new volume, this record is not in the store yet.
    var record: ClusterVolume
    let source: Source
    let node: NodeID
    var isOnlyIfMissing = false

    var snapshot: BackupSnapshot? { if case .backup(let snapshot) = source { snapshot } else { nil } }

    var text: String {
      let place = "\(record.hostPath ?? "volume \(record.name)") on node \(node)"
      return switch source {
      case .backup(let snapshot): "\(place), as of \(snapshot.timeText) (snapshot \(snapshot.shortID))"
      case .copy(_, let time): "\(place), as of \(time.inWholeSeconds)"
      }
    }
  }

  enum Source: Sendable {
    case backup(BackupSnapshot)
    /// A copy in the node's trash, which an update or a rollback has made.
    case copy(dataID: String, takenAt: Timestamp)

    var id: String {
      switch self {
      case .backup(let snapshot): snapshot.id
      case .copy(let id, _): id
      }
    }
  }

  private(set) var items: [Item] = []
  /// Volumes that have no usable backup. They stay on an unreachable node, while their service's other data is restored
  /// elsewhere.
  private(set) var stranded: [VolumeID] = []
  private(set) var warnings: [Finding] = []
  /// The names of the volumes and paths that are not restored, because their backup is a dump rather than a file copy.
  private(set) var dumped: [String] = []

  init(items: [Item], warnings: [Finding]) {
    self.items = items
    self.warnings = warnings
  }

  /// - Throws: if there is nothing to restore, or some of the data has no suitable node.
  package init(_ request: RestoreRequest, from listing: RestoreSources.Listing, in view: StoreView) throws {
    let choice = SnapshotChoice(listing.snapshots, for: request, in: view)
    let graph = DataGraph(view)
    var records = try Self.records(for: request, choice, in: view)
    if request.scope == .volume, request.newName.isEmpty, !request.isAlone {
      let isLeaving = records.contains { $0.nodeID != nil && !view.isReady($0.nodeID) }
      let isLost = records.contains { $0.hold == .lost }
      // If no service writes the volume now, only its snapshot shows which other volumes must be restored with it.
      if let record = records.first, !graph.isWritten(record) {
        records += choice.records(savedWith: record).filter { !graph.isWritten($0) }
      }
      // For a lost volume, add only related volumes that are also lost. The others were already restored or given up.
      let tied = isLeaving ? graph.sameNode(as: records).records : graph.sameMoment(as: records).records
      records = isLost ? tied.filter { $0.hold == .lost } : tied
    }
    let named = request.scope == .volume ? try view.volumeIfAny(request.name) : nil
    // Skip data with `backup: false`. It may still have old snapshots, but those are restored only on explicit request.
    records.removeAll { record in
      let hasOptedOut = (record.backup ?? record.inheritedBackup)?.method == .off
      let isAvailable = record.hold == nil && view.isReady(record.nodeID)
      return hasOptedOut && isAvailable && record.id != named?.id
    }
    try self.init(records, for: request, choice, from: listing, graph, in: view)
    let skipped = warnings.first { $0.kind == .dataMissing && (items.isEmpty || $0.object.name == named?.name) }
    if items.isEmpty || skipped != nil {
      let reason =
        skipped?.text ?? "\(request.scope) \(request.name.quoted) has no backup; see: warren backup snapshots"
      throw listing.errors.first ?? WarrenError(.notFound, reason)
    }
    let isConfirmed = !request.choices.isEmpty
    if isConfirmed, request.choices != choices {
      throw listing.errors.first
        ?? WarrenError(.failedPrecondition, "the volumes or their snapshots have changed; run the restore again")
    }
    let expectsNewest = !isConfirmed && request.at == nil && request.newName.isEmpty
    if expectsNewest, let error = listing.errors.first { try requireNewest(in: view, unread: error) }
    warnings += listing.warnings
  }

  private func requireNewest(in view: StoreView, unread error: WarrenError) throws(WarrenError) {
    for item in items {
      guard let time = item.snapshot?.time, view.lastBackup(of: item.record.id) ?? .epoch > time + .seconds(1) else {
        continue
      }
      throw WarrenError(
        .failedPrecondition,
        "the newest backup of \(item.record.name) is out of reach; \(error.message); "
          + "to restore an older one, choose its destination with --destination")
    }
  }

  init(
    _ records: [ClusterVolume], for request: RestoreRequest, _ choice: SnapshotChoice,
    from listing: RestoreSources.Listing, _ graph: DataGraph, in view: StoreView
  ) throws {
    let implicit = try ImplicitData(among: records, for: request, choice, listing.survey, in: view)
    let wanted = records.filter { implicit.withheld[$0.id] == nil }
    let chosen = choice.snapshots(of: wanted)
    let fitness = SnapshotFitness(listing: listing, view: view)
    for record in wanted {
      let wantsNewest = !choice.hasTimeLimit(for: record)
      if wantsNewest { try fitness.requireNewest(chosen[record.id], of: record) }
      guard let snapshot = chosen[record.id] else { continue }
      if !request.isPartial { try fitness.requireWhole(snapshot) }
      // Lost data is restored unattended, so nobody would see a warning. Refuse an unexpectedly empty snapshot instead.
      if wantsNewest, request.scope == .lost { try fitness.requireData(in: snapshot, of: record) }
    }
    if request.at != nil, let id = listing.unreadable.first {
      let text = "snapshot \(id.prefix(8)) cannot be read, and may be closer to the time of --at"
      warnings.append(Finding(.dataLeftBehind, ObjectName(.volume, ""), text: text))
    }
    let placement = RestorePlacement(request: request, graph: graph, view: view)
    if !request.newName.isEmpty, let snapshot = chosen.values.first {
      guard view.volume(named: request.newName) == nil else {
        throw WarrenError(.alreadyExists, "volume \(request.newName) exists already; choose another name for --as")
      }
      let record = ClusterVolume(id: .random(), name: request.newName)
      let home = records.first?.nodeID ?? snapshot.node
      let node = try placement.node(for: [record], from: home, confirmed: request.choices[snapshot.id])
      items = [Item(record: record, source: .backup(snapshot), node: node)]
      try requireCurrentNodes(in: view)
      return
    }
    let usable = records.filter { Self.obstacle(to: $0, chosen[$0.id]) == nil }
    let outermost = usable.filter { record in
      !usable.contains { record.isInside($0) && (record.hostPath != $0.hostPath || $0.id < record.id) }
    }
    for record in records where !outermost.contains(where: record.isInside) {
      guard var text = Self.obstacle(to: record, chosen[record.id]) else { continue }
      if chosen[record.id]?.kind == .dump { dumped.append(record.backupName) }
      if chosen[record.id] == nil, !request.destination.isEmpty, view.backupDestinations.count > 1 {
        text =
          "\(record.placeText) has no backup in \(request.destination), or none that old; "
          + "to look in all destinations: warren backup restore \(record.backupName)"
      }
      if chosen[record.id] == nil { text = choice.refusal(ofNewerThan: nil, of: record) ?? text }
      warnings.append(record.finding(.dataMissing, implicit.withheld[record.id] ?? text))
    }
    for (home, group) in Dictionary(grouping: outermost, by: { $0.nodeID ?? chosen[$0.id]?.node }) {
      let confirmed = group.first.flatMap { chosen[$0.id] }.flatMap { request.choices[$0.id] }
      let node = try placement.node(for: group, from: home, confirmed: confirmed)
      stranded += try placement.stranded(by: group, on: node).map(\.id)
      items += group.compactMap { record in
        let isOnlyIfMissing = implicit.missing.contains(record.id)
        return chosen[record.id].map {
          Item(record: record, source: .backup($0), node: node, isOnlyIfMissing: isOnlyIfMissing)
        }
      }
    }
    items.sort { $0.record.backupName < $1.record.backupName }
    warnings += items.flatMap { doubts(about: $0, choice, graph, in: view) }
    try requireCurrentNodes(in: view)
  }

  /// Throws if the restore would write to an outdated node, or stop a task there.
  func requireCurrentNodes(in view: StoreView) throws(WarrenError) {
    let obstacle =
      OutdatedNodes.obstacle(toUsing: items.map(\.node), in: view)
      ?? OutdatedNodes.obstacle(toStopping: RestoreSteps.tasks(affectedBy: self, in: view), in: view)
    if let obstacle { throw WarrenError(.failedPrecondition, "nothing was restored; \(obstacle)") }
  }

  package var choices: [String: NodeID] { items.reduce(into: [:]) { $0[$1.source.id] = $1.node } }

  /// Describes the plan: an `updated` finding per replaced item, a `created` finding per other item, and the warnings.
  package var findings: [Finding] {
    let changes = items.map { item in
      let replaces = item.record.hasData && item.record.hold != .lost
      return Finding(
        replaces ? .updated : .created, ObjectName(.volume, item.record.name), on: item.node, text: item.text)
    }
    return changes + warnings
  }

  private static func records(
    for request: RestoreRequest, _ choice: SnapshotChoice, in view: StoreView
  ) throws -> [ClusterVolume] {
    if request.scope == .stack { return choice.records(ofStack: request.name) }
    return try choice.record(named: request.name).map { [$0] } ?? []
  }

  /// Why the snapshot cannot take the place of the record's data.
  private static func obstacle(to record: ClusterVolume, _ snapshot: BackupSnapshot?) -> String? {
    let release = record.hold == .lost ? "; to start without it: warren volume release \(record.backupName)" : ""
    guard let snapshot else {
      return "\(record.placeText) has no backup, or none that old (see: warren backup snapshots)\(release)"
    }
    let asNew = "get it with 'warren backup restore \(record.backupName) --as NEW'"
    if snapshot.kind == .dump {
      return "the backup of \(record.placeText) is a dump, which cannot replace its files; \(asNew), "
        + "and load it with the database's own tool\(release)"
    }
    if record.hostPath != nil ? record.nodeID != nil : record.options.isEmpty && (try? record.validate()) != nil {
      return nil
    }
    return "the cluster has no directory for \(record.backupName); \(asNew)"
  }

  private func doubts(about item: Item, _ choice: SnapshotChoice, _ graph: DataGraph, in view: StoreView) -> [Finding] {
    guard let snapshot = item.snapshot else { return [] }
    let record = item.record
    var texts = choice.alternatives(to: snapshot, of: record)
    if !view.hasMade(snapshot) { texts.append("the snapshot of \(record.name) was made by another cluster") }
    if snapshot.isRewritten {
      texts.append("restic has rewritten the snapshot of \(record.name); check its files")
    }
    if snapshot.isEmpty { texts.append("the snapshot of \(record.name) is empty; --at chooses an earlier one") }
    let tied = Set(graph.sameMoment(as: [record]).records.map(\.id))
    let later = items.first {
      tied.contains($0.record.id) && $0.snapshot?.kind == .copy && $0.snapshot?.time ?? .epoch > snapshot.time
    }
    if let later, snapshot.kind == .copy, later.snapshot?.moment != snapshot.moment {
      texts.append("\(record.name) has no snapshot of the same moment as \(later.record.name)")
    }
    if let old = record.nodeID, old != item.node, record.hold == nil, !view.isReady(old) || record.hostPath != nil {
      texts.append("\(record.placeText) stays there, with what was written since the backup, and is no longer used")
    }
    if !view.isReady(record.nodeID), let advice = view.failoverAdvice(for: record) {
      texts.append("\(record.name) has a standby, which may be newer than this backup; \(advice)")
    }
    return texts.map { record.finding(.dataLeftBehind, $0) }
  }
}

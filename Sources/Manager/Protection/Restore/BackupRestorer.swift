package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore

/// Runs a restore operation. It fetches the snapshots while the services still run, then stops the services, moves
/// restored host paths into place, and points the volume records at the restored data.
///
/// The old data stays current until that last transaction, so an interrupted attempt can be undone and started again.
package struct BackupRestorer {
  let context: OperationContext
  let id: OperationID
  let request: RestoreRequest
  let sources: RestoreSources

  package init(context: OperationContext, id: OperationID, request: RestoreRequest, sources: RestoreSources) {
    self.context = context
    self.id = id
    self.request = request
    self.sources = sources
  }

  private var store: ClusterStore { context.store }
  private var rollback: DataRollback? { DataRollback(request, context) }

  package func run() async throws {
    try await context.settlePaths(of: id)
    if request.scope == .lost { return try await LostDataRestorer(restorer: self).run() }
    for node in Set(request.choices.values) { try await context.awaitReturn(of: node, for: id) }
    // Remove an earlier attempt's copies first, since they may fill the disk.
    try await context.collectGarbage(of: id)
    if let rollback { return try await carryOut(try await rollback.plan(), from: RestoreSources.Listing()) }
    report("reading the snapshots")
    let listing = try await sources.list(for: request, in: store.view)
    try await carryOut(try RestorePlan(request, from: listing, in: store.view), from: listing)
  }

  func carryOut(_ plan: RestorePlan, from listing: RestoreSources.Listing) async throws {
    defer { context.activity.report(nil, of: id) }
    let locations = try await beginAttempt(at: plan)
    // A rollback stops the stack before the fetch: files cannot be staged in a directory that a container writes to.
    try await rollback?.stopStack(for: id)
    var unreadable: [Finding] = []
    for (item, location) in zip(plan.items, locations) {
      let fetch = try fetch(of: item, into: location, from: listing)
      let files = try await context.fetch(fetch, of: item.record.name, to: item.node, from: listing, for: id) {
        advice(onDamageTo: item, at: $0)
      }
      unreadable += Self.findings(about: files, of: item)
    }
    while try await !context.update({
      try RestoreSteps.stopUsers(of: plan, for: id, term: context.term, now: store.now(), in: &$0)
    }) {
      report("waiting for a run or a copy that uses the data")
      try await context.pause()
    }
    report("stopping")
    _ = await store.until([.task, .node]) { view in
      !RestoreSteps.tasks(affectedBy: plan, in: view).contains { view.isReady($0.nodeID) }
    }
    try Task.checkCancellation()
    for (item, location) in zip(plan.items, locations) where item.record.hostPath != nil {
      try await context.restoring(item.record.name, on: item.node) {
        _ = try await $0.switchPath(location.dataID, .install)
      }
    }
    let survey = await rollback?.survey()
    try await context.update { [unreadable] transaction in
      try RestoreSteps.commit(plan, fetched: locations, for: id, now: store.now(), in: &transaction)
      try transaction.advance(id) { $0.findings += unreadable }
      if let survey { try rollback?.commit(plan, fetched: locations, survey: survey, for: id, in: &transaction) }
    }
  }

  private func advice(onDamageTo item: RestorePlan.Item, at destination: BackupDestination) -> String {
    let repair = "warren backup repair \(destination.name)"
    if request.isPartial { return "its index needs a repair first; run '\(repair)', and then this again" }
    if request.scope == .lost { return "to get all that can be read: warren backup restore --lost --partial" }
    let hasLiveData = item.record.hasData && item.record.hold != .lost && store.view.isReady(item.record.nodeID)
    return (hasLiveData ? "first run '\(repair)', which may heal it from the live data; " : "")
      + "to get all that can be read, repeat the command with --partial"
  }

  private static func findings(about files: [String], of item: RestorePlan.Item) -> [Finding] {
    let name = item.record.backupName
    var texts = files.prefix(SnapshotFetch.mostNamedFiles).map { "\(name): \($0.quoted) is missing or incomplete" }
    if files.count > texts.count {
      texts.append(
        "\(name): more files are missing or incomplete; 'restic restore \(item.snapshot?.shortID ?? "")' names them all"
      )
    }
    return texts.map { item.record.finding(.fileUnreadable, $0) }
  }

  func report(_ step: String) { context.activity.report(CopyProgress(step), of: id) }

  /// Records the directories that this attempt will write, so that a later leader can clean them up.
  private func beginAttempt(at plan: RestorePlan) async throws -> [DataLocation] {
    let attempts = try store.view.findOperation(id.rawValue).attempts
    guard attempts < VolumeMover.mostAttempts else {
      throw WarrenError(
        .deadlineExceeded,
        "the restore was interrupted \(attempts) times; the data is as it was; check its nodes, then try again")
    }
    let locations = plan.items.map {
      DataLocation(node: $0.node, dataID: VolumeID.random().rawValue, volume: $0.record.name)
    }
    try await context.advance(id) { operation in
      operation.step = .copying
      operation.attempts += 1
      operation.volumes = locations.map(\.volume)
      operation.targetNode = locations.first?.node
      for (item, location) in zip(plan.items, locations) {
        if item.record.hostPath == nil {
          operation.copies.append(location)
        } else {
          operation.changeRestoredPaths { $0.staged.append(location) }
        }
      }
    }
    return locations
  }

  private func fetch(
    of item: RestorePlan.Item, into location: DataLocation, from listing: RestoreSources.Listing
  ) throws -> SnapshotFetch {
    var volume = VolumeCopy(item.record)
    volume.dataID = location.dataID
    volume.path = item.record.hostPath ?? ""
    guard let snapshot = item.snapshot else { return SnapshotFetch(.trash(item.source.id), into: volume) }
    guard let destination = listing.destinations[snapshot.id] else {
      throw WarrenError(.internalError, "snapshot \(snapshot.id) has no destination; try again")
    }
    var fetch = SnapshotFetch(.backup(snapshot, try sources.access(destination)), into: volume)
    // Lost data is restored without confirmation, so it must not overwrite newer files on a disk that survived.
    fetch.requiresEmptyPath = request.scope == .lost || item.isOnlyIfMissing
    fetch.isPartial = request.isPartial
    if !request.newName.isEmpty { fetch.fileName = snapshot.top }
    // A failover may have moved this file into a volume after the snapshot was taken, so name the file explicitly.
    if item.record.labels[RelativePaths.fileLabel] != nil, let name = item.record.origin?.path.pathNames.last {
      fetch.fileName = name
    }
    return fetch
  }
}

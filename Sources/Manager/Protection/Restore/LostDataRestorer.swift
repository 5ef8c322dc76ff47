import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Restores all lost data, service by service, so that a service that cannot be restored does not block the others.
struct LostDataRestorer {
  let restorer: BackupRestorer

  private static let retryDelay = Duration.seconds(10)

  private var context: OperationContext { restorer.context }
  private var id: OperationID { restorer.id }
  private var view: StoreView { context.store.view }

  func run() async throws {
    // Wait until the surviving nodes have been checked for data, because their data is newer than any backup.
    while view.cluster?.verifiesData == true || !hasWorkers {
      restorer.report("waiting for nodes")
      try await context.pause()
    }
    try await context.collectGarbage(of: id)
    try await acceptReadPaths()
    let listing = try await listing().surveyed(for: restorer.request, context)
    while let first = try remaining().first {
      let remaining = Set(try remaining().map(\.id))
      let group = DataGraph(view).sameNode(as: [first]).records.filter { remaining.contains($0.id) }
      let findings = try await restore(group, from: listing)
      try await context.update { transaction in
        try Operations.abandonAttempt(of: id, in: &transaction)
        try transaction.advance(id) {
          $0.attempts = 0
          $0.findings += findings
        }
      }
      try await context.settlePaths(of: id)
      try await context.collectGarbage(of: id)
    }
    try await context.advance(id) { operation in
      operation.step = .cleaningUp
      operation.findings += listing.warnings
      let missing = operation.findings.filter { $0.kind == .dataMissing }.map(\.text)
      guard let first = missing.first else { return }
      let more = missing.count > 1 ? " (and \(missing.count - 1) more; see: warren backup restore --lost)" : ""
      operation.failure = .init(WarrenError(.failedPrecondition, "not all data is back; \(first)\(more)"))
    }
  }

  private var hasWorkers: Bool {
    view.nodes.contains { view.isReady($0.id) && context.nodes.isConnected($0.id) }
  }

  /// Stops treating a path as lost if services only read it and the new machine has it, such as `/etc/ssl/certs`.
  private func acceptReadPaths() async throws {
    let graph = DataGraph(view)
    let read = try remaining().filter { record in
      record.isPath && !graph.services(using: [record]).isEmpty
        && !graph.sameMoment(as: [record]).records.contains(where: graph.isWritten)
    }
    if read.isEmpty { return }
    let survey = await context.nodes.survey(paths: read.map(\.path), in: view, clock: context.clock)
    try await context.update { transaction in
      for var record in read.map(\.id).compactMap(transaction.view.volume) {
        guard survey.state(of: record.path, on: record.nodeID) == .hasContent else { continue }
        record.hold = nil
        try transaction.put(record)
      }
    }
  }

  /// Lists the snapshots. Errors are retried, because a new machine may mount its disks late, and because this restore
  /// runs in the background, where no client would see the error.
  private func listing() async throws -> RestoreSources.Listing {
    restorer.report("reading the snapshots")
    while true {
      do {
        return try await restorer.sources.list(for: restorer.request, in: view)
      } catch let error as WarrenError where error.code != .notFound {
        restorer.report("trying again: \(error.message)")
        try await context.clock.sleep(for: Self.retryDelay)
      }
    }
  }

  /// The lost volumes and paths, except those that this operation has already failed to restore.
  private func remaining() throws -> [ClusterVolume] {
    let failed = try view.findOperation(id.rawValue).findings.filter { $0.kind == .dataMissing }
    let lost = view.volumes.filter { record in
      record.hold == .lost && !failed.contains { $0.object.name == record.name && $0.node == record.nodeID }
    }
    return lost.sorted(on: \.backupName)
  }

  /// - Returns: the warnings, with a `dataMissing` finding for each record that is still lost.
  private func restore(_ group: [ClusterVolume], from listing: RestoreSources.Listing) async throws -> [Finding] {
    if let operation = view.operation(id), operation.attempts > 0, let node = operation.targetNode {
      try await context.awaitReturn(of: node, for: id)
    }
    do {
      let view = view
      let choice = SnapshotChoice(listing.snapshots, for: restorer.request, in: view)
      let plan = try RestorePlan(group, for: restorer.request, choice, from: listing, DataGraph(view), in: view)
      for node in Set(plan.choices.values) { try await context.awaitReturn(of: node, for: id) }
      if !plan.items.isEmpty { try await restorer.carryOut(plan, from: listing) }
      return plan.warnings
    } catch let error as WarrenError where ![.unavailable, .conflict].contains(error.code) {
      return group.map { $0.finding(.dataMissing, "\($0.name): \(error.message)") }
    }
  }
}

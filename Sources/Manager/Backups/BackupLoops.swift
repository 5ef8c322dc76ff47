import ClusterModel
import ClusterStore
import Logging
import Orchestration

/// The leader's background work on backups. Nodes back up their volumes by themselves.
struct BackupLoops: Sendable {
  private static let interval = Duration.seconds(5)

  let context: BackupContext
  let term: UInt64
  private var store: ClusterStore { context.store }

  /// Until cancelled. Each job has its own loop, because pruning can take hours.
  func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await align() }
      group.addTask { await repeating(collectRecords) }
      group.addTask { await repeating(saveStates) }
      group.addTask { await repeating(prune) }
    }
  }

  private func align() async {
    await store.follow(.matching(\.affectsBackups)) { _ in
      while !Task.isCancelled {
        do { return try await store.update(in: term) { try $0.alignBackups() } } catch { postpone(error) }
        try? await context.clock.sleep(for: Self.interval)
      }
    }
  }

  /// A cluster without destinations sets no timer.
  private func repeating(_ work: () async throws -> Void) async {
    while await store.until([.backupDestination], { !$0.backupDestinations.isEmpty }) {
      do { try await work() } catch { postpone(error) }
      try? await context.clock.sleep(for: Self.interval)
    }
  }

  private func postpone(_ error: any Error) {
    if !Task.isCancelled { context.logger.warning("backup.upkeep-postponed", metadata: ["reason": "\(error)"]) }
  }

  private func collectRecords() async throws {
    // The end of a task can change what is covered, too.
    try await store.update(in: term) { try $0.alignBackups() }
    let before = store.view.backupRecords
    await withDiscardingTaskGroup { group in
      for node in Set(before.compactMap { store.view.volume(VolumeID($0.subject))?.nodeID }) {
        // The volumes of a node that does not answer become overdue.
        group.addTask { try? await collect(from: node, unchangedSince: before) }
      }
    }
  }

  /// - Parameter before: a record that has changed since has the result of a `backup run`, which may be newer.
  private func collect(from node: NodeID, unchangedSince before: StoreTable<BackupRecord>) async throws {
    let records = try await withDeadline(Self.interval, clock: context.clock) {
      try await context.operations(on: node).backupRecords()
    }
    try await store.update(in: term) { transaction in
      for record in records where transaction.view.volume(VolumeID(record.subject))?.nodeID == node {
        if transaction.view.backupRecords[record.id] == before[record.id] { try transaction.report(record) }
      }
    }
  }

  private func saveStates() async throws {
    for destination in store.view.backupDestinations {
      let record = store.view.backupRecord(BackupRecord.state, at: destination.id)
      let isDue = BackupTiming(destination.schedule)?.isDue(record, since: destination.meta.createdAt, now: store.now())
      if isDue == true { try await BackupRepository(destination, context).saveState() }
    }
  }

  private func prune() async throws {
    for destination in store.view.backupDestinations {
      // A restore may need a snapshot that has expired, and takes no lock.
      if store.view.operations.contains(where: { $0.kind == .restoreBackup && !$0.isFinished }) { return }
      guard store.view.isPruningDue(at: destination.id, now: store.now()) else { continue }
      try await BackupRepository(destination, context).prune()
    }
  }
}

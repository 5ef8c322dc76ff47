import ClusterModel
import ClusterStore
package import ManagerCore
import Orchestration

/// The leader's background work on backups. Nodes back up their volumes by themselves.
package struct BackupLoops: Sendable {
  private static let interval = Duration.seconds(5)

  let context: BackupContext
  let loops: LoopContext

  package init(context: BackupContext, loops: LoopContext) {
    self.context = context
    self.loops = loops
  }
  private var store: ClusterStore { context.store }

  /// Until cancelled. Each job has its own loop, because pruning can take hours.
  package func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await align() }
      group.addTask { await repeating("poll-backups", collectRecords) }
      group.addTask { await repeating("back-up-state", saveStates) }
      group.addTask { await repeating("prune-backups", prune) }
    }
  }

  private func align() async {
    await LeaderLoop("plan-backups", in: loops).run(wakingOn: .matching(\.affectsBackups)) {
      try await store.update(in: loops.term) { try BackupRecords.alignBackups(in: &$0) }
      return .done
    }
  }

  /// A cluster without destinations sets no timer.
  private func repeating(_ name: String, _ work: () async throws -> Void) async {
    await LeaderLoop(name, in: loops).run(wakingOn: [.backupDestination]) {
      if store.view.backupDestinations.isEmpty { return .done }
      try await work()
      return .again(after: Self.interval)
    }
  }

  private func collectRecords() async throws {
    // The end of a task can change what is covered, too.
    try await store.update(in: loops.term) { try BackupRecords.alignBackups(in: &$0) }
    let before = store.view.backupRecords
    await withDiscardingTaskGroup { group in
      for node in Set(before.compactMap { store.view.volume(VolumeID($0.subject))?.nodeID }) {
        // Only workers of 0.3.0 are asked. Later ones report on their session.
        guard store.view.featureLevel(of: node) < .verification else { continue }
        // The volumes of a node that does not answer become overdue.
        group.addTask { try? await collect(from: node, unchangedSince: before) }
      }
    }
  }

  /// - Parameter before: a record that has changed since has the result of a `backup run`, which may be newer.
  private func collect(from node: NodeID, unchangedSince before: StoreTable<BackupRecord>) async throws {
    let records = try await withDeadline(Self.interval, clock: loops.clock) {
      try await context.operations(on: node).backupRecords()
    }
    try await store.update(in: loops.term) { transaction in
      let unchanged = records.filter { transaction.view.backupRecords[$0.id] == before[$0.id] }
      try BackupReports.store(unchanged, from: node, in: &transaction)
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
      guard BackupPruning.isPruningDue(at: destination.id, now: store.now(), in: store.view) else { continue }
      try await BackupRepository(destination, context).prune()
    }
  }
}

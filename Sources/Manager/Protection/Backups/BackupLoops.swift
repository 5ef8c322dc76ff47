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

  /// Runs until cancelled. Each destination and job has its own loop, because a prune or a check can take hours.
  package func run() async {
    await withDiscardingTaskGroup { group in
      group.addTask { await align() }
      group.addTask { await repeating("refresh-backups", refreshRecords) }
      group.addTask { await repeating("schedule-drills", scheduleDrills) }
      group.addTask { await removeAbandonedCopies() }
      var served: Set<BackupDestination.ID> = []
      await store.follow([.backupDestination]) { view in
        let ids = Set(view.backupDestinations.map(\.id))
        for id in ids.subtracting(served) {
          group.addTask { await repeating("back-up-state", at: id, saveState) }
          group.addTask { await repeating("prune-backups", at: id, prune) }
          group.addTask { await repeating("check-backups", at: id, check) }
        }
        served = ids
      }
    }
  }

  /// Repeats `work` until the destination is deleted.
  private func repeating(
    _ name: String, at id: BackupDestination.ID, _ work: (BackupDestination) async throws -> Void
  ) async {
    await LeaderLoop(name, of: id.rawValue, in: loops).run {
      guard let destination = store.view.backupDestinations[id] else { return .done }
      try await work(destination)
      return .tick(every: Self.interval)
    }
  }

  private func align() async {
    await LeaderLoop("plan-backups", in: loops).run(wakingOn: .matching { $0.affectsBackups }) {
      try await store.update(in: loops.term) { try BackupRecords.alignBackups(in: &$0) }
      return .done
    }
  }

  /// Repeats `work` only while a backup destination exists, so that a cluster without backups runs no timer.
  private func repeating(_ name: String, _ work: () async throws -> Void) async {
    await LeaderLoop(name, in: loops).run(wakingOn: [.backupDestination]) {
      if store.view.backupDestinations.isEmpty { return .done }
      try await work()
      return .tick(every: Self.interval)
    }
  }

  /// A task that ends can change which data is backed up, and `align` does not wake on tasks.
  private func refreshRecords() async throws {
    try await store.update(in: loops.term) { try BackupRecords.alignBackups(in: &$0) }
  }

  private func saveState(_ destination: BackupDestination) async throws {
    let view = store.view
    let record = view.backupRecord(BackupRecord.state, at: destination.id)
    let images = view.backupRecords.filter { $0.destinationID == destination.id && $0.imageName != nil }
    let isDue = BackupTiming(destination.schedule)?.isDue(record, since: destination.meta.createdAt, now: store.now())
    let isRetryDue = record.error.isEmpty && images.contains { BackupTiming.isRetryDue($0, now: store.now()) }
    if isDue == true || isRetryDue { try await BackupRepository(destination, context).saveState() }
  }

  private func prune(_ destination: BackupDestination) async throws {
    guard destination.isPrunedAutomatically, store.view.operationReadingBackups == nil,
      BackupPruning.isPruningDue(at: destination.id, now: store.now(), in: store.view)
    else { return }
    // Skip pruning a damaged repository. The damage is already reported as a condition, and a prune follows the repair.
    if store.view.damageResult(at: destination) != nil { return }
    try await BackupRepository(destination, context).prune()
  }

  private func check(_ destination: BackupDestination) async throws {
    try await context.maintaining(destination) {
      guard let subset = BackupChecks.dueSubset(at: destination, now: store.now(), in: store.view) else { return }
      try await BackupRepository(destination, context).check(reading: subset)
    }
  }

  private func scheduleDrills() async throws {
    try await store.update(in: loops.term) { try Drills.startDue(now: store.now(), in: &$0) }
  }

  /// Removes leftover drill copies. This runs even without a backup destination, because rehearsals make such copies
  /// and need no destination.
  private func removeAbandonedCopies() async {
    await LeaderLoop("remove-drill-copies", in: loops).run(wakingOn: [.operation]) {
      if Drills.copies(in: store.view).isEmpty { return .done }
      try await store.update(in: loops.term) { try Drills.removeAbandonedCopies(in: &$0) }
      return .tick(every: Self.interval)
    }
  }
}

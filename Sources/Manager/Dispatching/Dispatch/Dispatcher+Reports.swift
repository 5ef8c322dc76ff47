package import ClusterModel
import ClusterStore
import Conditions
import DataRules
import ManagerCore
import Orchestration

extension Dispatcher {
  /// Stores a worker's task statuses, and returns once they are durable.
  ///
  /// A status only moves forward (`TaskStatus.mayBeFollowed`). A task whose desired state is `remove` is deleted once
  /// it has ended. If a reported task is not in the store, the worker is told to remove it.
  /// - Throws: `permissionDenied`, and stores nothing, when one of the tasks belongs to another node.
  package func report(node: NodeID, _ updates: [TaskStatusUpdate]) async throws {
    let view = store.view
    // Waiting here would delay the session's lease requests. On this code, a worker keeps its session and retries.
    guard view.isMigrated else {
      throw WarrenError(.resourceExhausted, "The store has not been migrated yet. Report again later.")
    }
    if updates.isEmpty { return }
    for update in updates {
      if let owner = view.task(update.taskID)?.nodeID, owner != node {
        throw WarrenError(
          .permissionDenied,
          "Node \(node) reported on task \(update.taskID), which is on node \(owner). Nothing was stored; report own tasks only."
        )
      }
    }
    try await withCheckedThrowingContinuation { continuation in
      if reports.add(ReportQueue.Report(node: node, updates: updates, continuation: continuation)) {
        // Use an unstructured `Task`, so that cancelling this caller does not fail the other reports in the batch.
        Task { await commitReports() }
      }
    }
  }

  private func commitReports() async {
    while let batch = reports.next() { await settle(batch) }
  }

  private func settle(_ batch: [ReportQueue.Report]) async {
    do {
      try await commit(batch)
      for report in batch { report.continuation.resume() }
    } catch let error as WarrenError where error.code == .invalidArgument && batch.count > 1 {
      // One report in the batch is invalid. Commit them one by one, so that only that report fails.
      for report in batch { await settle([report]) }
    } catch {
      for report in batch { report.continuation.resume(throwing: error) }
    }
  }

  private func commit(_ batch: [ReportQueue.Report]) async throws {
    let updates = batch.flatMap { report in report.updates.map { StatusReport(node: report.node, update: $0) } }
    var rest = updates[...]
    while !rest.isEmpty {
      let done = try await store.update(in: term) { [now = store.now] in
        try StatusReport.apply(rest, to: &$0, now: now())
      }
      rest = rest.dropFirst(done)
    }
    let view = store.view
    let unknown = Dictionary(grouping: updates.filter { view.task($0.update.taskID) == nil }, by: \.node)
    for (node, updates) in unknown { sessions[node]?.sendRemoval(of: Set(updates.map(\.update.taskID)).sorted()) }
  }
}

/// One task's status, and the node that reported it.
struct StatusReport {
  var node: NodeID
  var update: TaskStatusUpdate

  /// Applies reports in order until the transaction is full.
  /// - Returns: the number of reports that were consumed.
  static func apply(_ reports: some Collection<StatusReport>, to transaction: inout StoreTransaction, now: Timestamp)
    throws -> Int
  {
    var budget = TransactionBudget()
    for (position, report) in reports.enumerated() {
      guard let task = transaction.view.task(report.update.taskID), task.nodeID == report.node else { continue }
      let volumes = VolumeUsage.volumes(after: report.update.status, of: task, in: transaction.view)
      guard budget.take(nil, volumes: volumes, service: nil) else { return position }
      for volume in volumes { try transaction.put(volume) }
      switch task.after(report: report.update.status, at: now) {
      case .same: continue
      case .changed(var next):
        // Keep the crash streak: an exit that the task did not cause, such as a manual restart, does not show that its
        // crash loop is over.
        if next.status.lastExit?.isOwnFault == false, task.isInCrashLoop(at: now) { next.crashes = task.crashes }
        guard budget.take(next) else { return position }
        try transaction.put(next)
      case .removed:
        guard budget.takeRemoval() else { return position }
        try transaction.remove(task)
      }
    }
    return reports.count
  }
}

package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import NIOConcurrencyHelpers
import Orchestration

/// What `backup run` saves to one destination.
package struct BackupRun: Sendable {
  package let destination: BackupDestination
  let items: [BackupPlan.Item]
  let includesState: Bool
  /// Whether to reread files that look unchanged, so that data lost from the repository is saved again.
  var rereadsAll = false
  /// The required data of the selection that no run saves. Only one run of a selection has it, and fails it.
  private(set) var leftOut: [BackupCoverage.Entry] = []

  /// Selects what to back up. An empty argument means all. Naming a volume also selects those saved together with it.
  /// - Throws: when no destination covers the selection.
  package static func select(destination: String, volume: String, stack: String, in view: StoreView) throws -> [Self] {
    let destinations = try view.findBackupDestinations(destination)
    let id = volume.isEmpty ? nil : try view.findVolume(volume).id
    let coverage = BackupCoverage(view)
    let chosen = coverage.entries.filter { $0.isIn(stack: stack) && (id == nil || $0.item.volume.id == id) }
    if !stack.isEmpty, chosen.isEmpty { _ = try view.findStack(stack) }
    var runs = destinations.compactMap { destination -> BackupRun? in
      let moments = Set(chosen.filter { $0.isIn(stack: destination.stack) }.map(\.item.momentOrGroup))
      let items = coverage.covered(by: destination).map(\.item).filter { moments.contains($0.momentOrGroup) }
      let includesState = id == nil && (stack.isEmpty || ["", stack].contains(destination.stack))
      guard includesState || !items.isEmpty else { return nil }
      return BackupRun(destination: destination, items: items, includesState: includesState)
    }
    if id == nil, let index = runs.firstIndex(where: \.includesState) {
      // Naming a destination limits the selection to its stack.
      let scope = stack.isEmpty && !destination.isEmpty ? runs[index].destination.stack : stack
      runs[index].leftOut = coverage.leftOut(by: runs.flatMap(\.items)).filter { $0.isIn(stack: scope) }
    }
    if !runs.isEmpty { return runs }
    let uncovered = "no destination covers it; see: warren backup list"
    let reason = id == nil ? uncovered : chosen.first.map { $0.exclusion ?? uncovered } ?? "it has no data yet"
    throw WarrenError(.failedPrecondition, "\(id == nil ? stack : volume) is not backed up; \(reason)")
  }

  /// Runs the backup on all nodes in parallel, and reports one result for each item and one for the state.
  /// - Returns: the subjects that have failed.
  @discardableResult
  package func perform(_ context: BackupContext, report: @escaping BackupContext.Report) async throws -> Set<String> {
    try await context.store.update { try BackupRecords.alignBackups(in: &$0) }
    let failed = NIOLockedValueBox<Set<String>>([])
    let note: BackupContext.Report = { reported in
      var progress = reported
      if !rereadsAll, progress.result?.error.isEmpty == true,
        let damage = context.store.view.damageResult(at: destination)
      {
        progress.result?.fail("it was uploaded, but \(damage.error)")
      }
      if let result = progress.result, !result.error.isEmpty {
        failed.withLockedValue { _ = $0.insert(result.subject) }
      }
      try await report(progress)
    }
    for entry in leftOut where !rereadsAll {
      var result = BackupRecord(entry.item.volume.id.rawValue, at: destination.id)
      result.fail(entry.leftOutReason)
      try await note(BackupProgress(entry.item.volume.backupName, result: result))
    }
    try await withThrowingDiscardingTaskGroup { group in
      for case (let node?, let items) in Dictionary(grouping: items, by: \.volume.nodeID) {
        group.addTask { try await save(items, on: node, context, note) }
      }
      guard includesState else { return }
      try await report(BackupProgress(BackupRecord.state, step: "uploading"))
      for record in try await BackupRepository(destination, context).saveState(rereadsAll: rereadsAll) {
        try await note(BackupProgress(record.imageName ?? record.subject, result: record))
      }
    }
    if !rereadsAll, let damage = context.store.view.damageResult(at: destination) {
      try await note(BackupProgress("repository", result: damage))
    }
    return failed.withLockedValue { $0 }
  }

  private func save(
    _ items: [BackupPlan.Item], on node: NodeID, _ context: BackupContext, _ report: BackupContext.Report
  ) async throws {
    var plan = try BackupPlans.backupPlan(of: items, to: destination, sealer: context.sealer, in: context.store.view)
    plan.rereadsAll = rereadsAll
    var open = items
    var reason = "node \(node) ended the backup early; see: warren backup list"
    var hasBegun = false
    do {
      let operations = try context.operations(on: node)
      hasBegun = true
      for try await progress in try await operations.runBackup(plan) {
        if let result = progress.result {
          guard let index = open.firstIndex(where: { plan.blankRecord(of: $0).id == result.id }) else { continue }
          try await context.store.update { try BackupRecords.report(result, in: &$0) }
          open.remove(at: index)
        }
        try await report(progress)
      }
    } catch let error as WarrenError {
      reason = error.message
    }
    for item in open {
      var result = plan.blankRecord(of: item)
      result.fail(reason)
      // A node that has begun may still succeed, and stores the result itself.
      if !hasBegun {
        result.attemptedAt = context.store.now()
        try await context.store.update { [result] in try BackupRecords.report(result, in: &$0) }
      }
      try await report(BackupProgress(item.volume.backupName, result: result))
    }
  }
}

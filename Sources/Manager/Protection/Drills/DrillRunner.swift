package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore

/// Runs a restore drill: restores backups into scratch volumes, starts a copy of the stack, and runs the user's checks.
///
/// An interrupted drill is cleaned up and started again. Every drill ends with `DrillCopy.remove`, whatever its result.
package struct DrillRunner: Sendable {
  private let context: OperationContext
  private let id: OperationID

  package init(context: OperationContext, id: OperationID) {
    self.context = context
    self.id = id
  }

  private var store: ClusterStore { context.store }

  package func run(_ drill: Drill, of stack: String, sources: RestoreSources) async throws {
    let copy = DrillCopy(context: context, id: id)
    try await copy.awaitTurn()
    context.activity.report(CopyProgress("reading the snapshots"), of: id)
    var request = RestoreRequest(.stack, name: stack)
    request.destination = drill.destination
    let listing = try await sources.list(for: request, in: store.view)
    let destination = try store.view.findBackupDestination(drill.destination)
    let plan = try DrillPlan(of: stack, as: Drill.stack(of: id), from: destination, listing, in: store.view)
    try plan.requireCurrentNodes()
    try await copy.requireMemory(for: plan)
    var result = drill
    let restoring = Stopwatch(context.clock)
    try await restore(plan, from: listing, with: try sources.access(destination))
    result.restoreTime = restoring.elapsed
    let findings: [Finding]
    do {
      let run = try await copy.run(plan)
      result.startTime = run.startTime
      findings = run.findings + plan.untested(after: plan.services.filter(copy.hasCheck))
    } catch let failure as ContainerFailure {
      throw WarrenError(.failedPrecondition, "on the restored data, \(failure.details)")
    }
    try await context.advance(id) {
      $0.work = .drill(result, .cleaningUp)
      $0.findings += findings
    }
  }

  private func restore(
    _ plan: DrillPlan, from listing: RestoreSources.Listing, with access: BackupAccess
  ) async throws {
    let attempts = try store.view.findOperation(id.rawValue).attempts
    guard attempts < VolumeMover.mostAttempts else {
      throw WarrenError(
        .deadlineExceeded, "the drill was interrupted \(attempts) times; check its nodes, then try again")
    }
    let restored = plan.volumes.compactMap { volume in
      volume.snapshot.map {
        volume.record.finding(.created, "\(volume.source) as of \($0.timeText) (snapshot \($0.shortID))")
      }
    }
    try await context.advance(id) { operation in
      operation.step = .copying
      operation.attempts += 1
      operation.copies = plan.volumes.filter { $0.snapshot != nil }.compactMap(\.record.location)
      operation.findings = restored + plan.skipped
    }
    for volume in plan.volumes {
      guard let snapshot = volume.snapshot, let node = volume.record.nodeID else { continue }
      var fetch = SnapshotFetch(.backup(snapshot, access), into: VolumeCopy(volume.record))
      fetch.fileName = volume.fileName
      fetch.isScratch = true
      try await context.fetch(fetch, of: volume.source, to: node, from: listing, for: id) {
        "run 'warren backup repair \($0.name)'"
      }
    }
  }
}

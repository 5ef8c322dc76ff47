package import ClusterModel
package import ClusterStore
import DataRules
package import ManagerCore
import Stacks

/// The steps that `stack rollback --with-data` adds to a restore. The data comes from a checkpoint: the copy that an
/// update made before its deploy. The stack is stopped, and one transaction then reverts both images and data.
///
/// The replaced data becomes the checkpoint of the deploy being left, so the same command can undo the rollback.
package struct DataRollback: Sendable {
  private let stack: String
  private let request: RestoreRequest.Rollback
  private let context: OperationContext

  /// Returns nil if the request is a restore from a backup, not a rollback.
  package init?(_ restore: RestoreRequest, _ context: OperationContext) {
    guard let request = restore.rollback else { return nil }
    stack = restore.name
    self.request = request
    self.context = context
  }

  private var store: ClusterStore { context.store }

  /// - Throws: unless all data that is to return can be restored.
  package func plan() async throws -> RestorePlan {
    let view = store.view
    let tasks = view.services(ofStack: stack).flatMap(view.wantedTasks)
    if let obstacle = OutdatedNodes.obstacle(toStopping: tasks, in: view) { throw refusal(obstacle) }
    let deploy = try deploy(in: view)
    guard let checkpoint = view.checkpoint(ofDeploy: request.to, ofStack: stack) else {
      throw refusal("no copy of its data is kept; see: warren stack history \(stack)")
    }
    let choice = try RollbackChoice(request, from: checkpoint, ofStack: stack, in: view)
    var items: [RestorePlan.Item] = []
    var staying: [String] = []
    for copy in checkpoint.copies {
      guard let record = view.volumes.first(where: { $0.name == copy.volume && $0.nodeID == copy.node }) else {
        throw refusal(
          "\(copy.volume) is no longer on node \(copy.node); move it back, or get the copy as a volume of its own: "
            + "warren volume undelete \(copy.dataID)")
      }
      if let reason = choice.reasonToKeep(record) {
        staying.append("\(record.pathOrName) stays as it is, because \(reason)")
        continue
      }
      let trash = try await context.operations(on: copy.node).listTrash(withSizes: false)
      guard trash.contains(where: { $0.dataID == copy.dataID }) else {
        throw refusal(
          "the trash of node \(copy.node) no longer has the copy of \(copy.volume); see: warren backup snapshots")
      }
      let source = RestorePlan.Source.copy(dataID: copy.dataID, takenAt: checkpoint.takenAt)
      items.append(RestorePlan.Item(record: record, source: source, node: copy.node))
    }
    if items.isEmpty { throw refusal("no data would return; \(staying.joined(separator: "; "))") }
    let warnings =
      staying + checkpoint.uncovered.map { "\($0) has no copy, and stays as it is" }
      + choice.libraries(within: items.map(\.record)) + sharers(of: items, in: view) + deploy.remarks.map(\.text)
      + deploy.undeclaredServices(in: view).map { "service \($0.spec.name) is deleted; deploy \(request.to) lacks it" }
    let plan = RestorePlan(
      items: items, warnings: warnings.map { Finding(.dataLeftBehind, ObjectName(.volume, ""), text: $0) })
    try plan.requireCurrentNodes(in: view)
    return plan
  }

  /// Stops all of the stack's services, even those without data of their own, because their new image could migrate the
  /// restored data again.
  func stopStack(for id: OperationID) async throws {
    let stopped = try await context.update { transaction in
      _ = try deploy(in: transaction.view)
      let running = transaction.view.services(ofStack: stack).filter { !$0.deleting && !$0.control.isStopped }
      for service in running {
        try ControlRules.control(service, .stop, grace: nil, now: store.now(), in: &transaction)
      }
      try transaction.advance(id) { $0.changeRollback { $0.stopped += running.map(\.spec.name) } }
      return transaction.view.services(ofStack: stack).filter { !$0.deleting }
    }
    let failure = try await VerdictLoop(context: context, id: id, step: "stopping").failure { view in
      (stopped.map(\.id).compactMap(view.service), DeployVerdict.Watch())
    }
    if let failure { throw refusal(failure.details) }
  }

  func survey() async -> DataSurvey {
    await context.survey(forDeploy: request.to, ofStack: stack)
  }

  /// Rolls the stack back. Call it after `RestoreSteps.commit`, in the same transaction.
  /// - Parameter fetched: where each item's data was fetched to.
  func commit(
    _ plan: RestorePlan, fetched: [DataLocation], survey: DataSurvey, for id: OperationID,
    in transaction: inout StoreTransaction
  ) throws {
    let now = store.now()
    // The copy of a path that stays is not used up, and remains in the trash.
    let used = transaction.view.checkpoint(ofDeploy: request.to, ofStack: stack)?.copies.filter { copy in
      plan.items.contains { $0.source.id == copy.dataID }
    }
    // The outgoing deploy may write data that this rollback does not replace, and that therefore gets no copy.
    let outgoing = CheckpointPlan(ofStack: stack, in: transaction.view)
    let uncovered = (outgoing.records + outgoing.uncovered.map(\.record)).filter { record in
      !plan.items.contains { $0.record.id == record.id || record.isInside($0.record) }
    }
    transaction.caller = request.caller
    let outcome = try deploy(in: transaction.view).apply(
      to: &transaction, Deploy.Context(sealer: context.sealer, now: now, survey: survey))
    try skipRollouts(now: now, in: &transaction)
    // Locate the replaced data. A replaced host path is kept in the trash under the id of the data that replaced it.
    let replaced = zip(plan.items, fetched).map { item, location in
      item.record.hostPath == nil ? item.record.location ?? location : location
    }
    try DeployHistory.setCheckpoint(nil, ofDeploy: request.to, ofStack: stack, in: &transaction)
    try DeployHistory.setCheckpoint(
      DataCheckpoint(at: now, copies: replaced, uncovered: uncovered.map(\.backupName)), ofDeploy: request.from,
      ofStack: stack, in: &transaction)
    var operation = try transaction.view.findOperation(id.rawValue)
    operation.garbage = (used ?? []) + operation.garbage
    operation.findings += outcome.findings.filter { $0.kind == .kept || $0.severity == .warning }
    try Self.startStack(after: &operation, now: now, in: &transaction)
    try transaction.put(operation)
  }

  /// Restarts the services that a rollback stopped, even if the rollback failed. The caller must store `operation`.
  package static func startStack(
    after operation: inout ClusterOperation, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    for name in operation.restore?.rollback?.stopped ?? [] {
      guard var service = transaction.view.service(named: name), !service.deleting else { continue }
      service.request(.start)
      try transaction.put(service)
      // Restart only failed tasks. Rerunning a completed job, as `compose start` does, could overwrite the data.
      let failed = transaction.view.wantedTasks(of: service).filter { $0.status.state == .failed }
      try VolumeRecords.stop(failed, now: now, in: &transaction)
    }
    operation.changeRollback { $0.stopped = [] }
  }

  private func deploy(in view: StoreView) throws -> Deploy {
    if let update = view.unfinishedOperation(.updateStack, of: stack) { throw update.busyError }
    return try Deploy(
      rollingBack: stack, from: request.from, to: request.to, in: view, sealer: context.sealer, newID: ServiceID.random)
  }

  /// Marks the stack's rollouts as completed, so that all slots start with the old image. In a gradual rollout, the
  /// slots that are not yet updated would start with the image that is being rolled back.
  private func skipRollouts(now: Timestamp, in transaction: inout StoreTransaction) throws {
    for var service in transaction.view.services(ofStack: stack) where service.isRolling && !service.deleting {
      service.rollout?.state = .completed
      service.rollout?.endedAt = now
      service.rollout?.isPausedByFailure = false
      try transaction.put(service)
      try VolumeRecords.stop(transaction.view.wantedTasks(of: service), now: now, in: &transaction)
    }
  }

  private func sharers(of items: [RestorePlan.Item], in view: StoreView) -> [String] {
    let users = RestoreSteps.tasks(affectedBy: RestorePlan(items: items, warnings: []), in: view)
    let others = Set(users.compactMap { view.service($0.serviceID) }.filter { $0.spec.stack != stack }.map(\.spec.name))
    return others.sorted().map { "\($0) is not of this stack, but uses the data; it is restarted on the earlier files" }
  }

  private func refusal(_ reason: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "stack \(stack) cannot return to deploy \(request.to) with its data; nothing was changed; \(reason)")
  }
}

extension OperationContext {
  func survey(forDeploy number: UInt64, ofStack stack: String) async -> DataSurvey {
    let specs = store.view.stackDeploys[StackDeploy.id(of: stack, number: number)]?.services ?? []
    let paths = DataSurvey.pathsToSurvey(for: specs, in: store.view) ?? []
    return await nodes.survey(paths: paths, in: store.view, clock: clock)
  }
}

extension ClusterOperation {
  fileprivate mutating func changeRollback(_ change: (inout RestoreRequest.Rollback) -> Void) {
    guard case .restoreBackup(var request, let paths, let step) = work, var rollback = request.rollback else { return }
    change(&rollback)
    request.rollback = rollback
    work = .restoreBackup(request, paths, step)
  }
}

package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore
import Stacks

/// Carries out a stored update: prepares, deploys, and rolls back if the deploy fails.
///
/// A new leader repeats the preparation with the same digests. If the deploy has already happened, the new leader only
/// resumes watching it.
package struct UpdateRunner: Sendable {
  private let context: OperationContext
  private let id: OperationID
  private let stack: String

  package init(context: OperationContext, id: OperationID, stack: String) {
    self.context = context
    self.id = id
    self.stack = stack
  }

  private var store: ClusterStore { context.store }
  private var update: StackUpdate { get throws { try store.view.findUpdate(id) } }

  package func run(backups: BackupContext?) async throws {
    if try update.stage == .preparing {
      try await UpdatePreparation(context: context, id: id, stack: stack, backups: backups).run()
    }
    if try update.stage == .deploying { try await watchDeploy() }
    if try update.stage == .rollingBack { try await watchRollback() }
    try await context.advance(id) { $0.step = .cleaningUp }
  }

  private func watchDeploy() async throws {
    guard let failure = try await awaitVerdict("deploying") else { return try await finishDeploy() }
    try await context.advance(id) {
      $0.update?.fault = failure.explanation
      $0.update?.lastLines = failure.lastLines
    }
    let previous = try update.previousDeploy
    if previous == 0 { throw try error("it was not rolled back, because the stack has no earlier deploy") }
    let survey = await context.survey(forDeploy: previous, ofStack: stack)
    do {
      try await context.update { transaction in
        _ = try Self.services(of: try update, in: transaction.view)
        let deploy = Deploy.Context(sealer: context.sealer, now: store.now(), survey: survey)
        try StackUpdates.rollBack(try transaction.view.findOperation(id.rawValue), deploy, in: &transaction)
      }
    } catch let refusal as WarrenError where refusal.code != .unavailable {
      throw try error("it could not be rolled back (\(refusal.message))")
    }
  }

  private func watchRollback() async throws {
    guard let failure = try await awaitVerdict("rolling back") else { throw try error("the stack was rolled back") }
    throw try error("the stack was rolled back, but then \(failure.summary)")
  }

  private func error(_ result: String) throws -> WarrenError {
    let advice = DataAdvice(after: try update, ofStack: stack, in: store.view).text
    return WarrenError(.failedPrecondition, "in the deploy, \(try update.fault); \(result)\(advice)")
  }

  /// Waits until the changed services are up or have failed. Returns the failure, or nil if they are up.
  private func awaitVerdict(_ step: String) async throws -> ContainerFailure? {
    let update = try update
    return try await VerdictLoop(context: context, id: id, step: step).failure { view in
      let services = try Self.services(of: update, in: view)
      var watch = DeployVerdict.Watch()
      watch.jobs = view.services(ofStack: stack).flatMap(\.spec.startsAfterCompletion)
      watch.patience = update.stage == .deploying ? update.patience : Rehearsal.patience
      for service in services { watch.rollouts[service.id] = update.awaitedRollout(of: service) }
      for server in update.serving.compactMap(view.service(named:)) where server.isMeantToRun {
        watch.servers[server.id] = Set(update.changes.first { $0.service == server.spec.name }?.ports ?? [])
      }
      return (services, watch)
    }
  }

  /// - Throws: if someone else changed one of the services during the deploy, since a rollback would undo that change.
  private static func services(of update: StackUpdate, in view: StoreView) throws -> [ClusterService] {
    try update.changes.compactMap { change in
      let service = view.service(named: change.service).flatMap { $0.deleting ? nil : $0 }
      let isUndone = service?.rollout.map { $0.isRolledBackByFailure && $0.from == change.revision } ?? false
      if update.stage == .rollingBack || service?.revision == change.revision || isUndone { return service }
      throw WarrenError(
        .failedPrecondition,
        "someone else has changed \(change.service) during the deploy, so Warren has left the stack as it is; "
          + "see: warren service history \(change.service)")
    }
  }

  private func finishDeploy() async throws {
    var findings = await NodeTags(context).follow(try update.changes)
    for name in try update.changes.map(\.service) where store.view.service(named: name)?.rollout?.state == .staged {
      let text = "the update of \(name) is only staged; finish it with: warren service promote \(name)"
      findings.append(Finding(.kept, ObjectName(.service, name), text: text))
    }
    let previous = try update.previousDeploy
    if store.view.checkpoint(ofDeploy: previous, ofStack: stack) != nil {
      let text =
        "the data from before the update is in the trash for 7 days; to return to it with the earlier images: "
        + DataCheckpoint.command(forStack: stack, deploy: previous)
      findings.append(Finding(.kept, ObjectName(.volume, ""), text: text))
    }
    try await context.advance(id) { $0.findings += findings }
  }
}

extension StackUpdate {
  /// How long a new task may take to become ready. The limit is generous, because killing a migration halfway corrupts
  /// the data, and a migration runs more slowly on the live system than in the rehearsal.
  var patience: Duration { startTime.map { Rehearsal.patience + $0 * 3 } ?? VerdictLoop.stallLimit }

  /// The rollout to wait for. If the service has since rolled itself back, this reconstructs the update's rollout.
  fileprivate func awaitedRollout(of service: ClusterService) -> Rollout? {
    guard stage == .deploying, let rollout = service.rollout, rollout.kind == .rollback else { return service.rollout }
    return Rollout(.update, from: rollout.to, to: rollout.from, at: rollout.startedAt)
  }
}

extension StoreView {
  func checkpoint(ofDeploy number: UInt64, ofStack stack: String) -> DataCheckpoint? {
    stackDeploys[StackDeploy.id(of: stack, number: number)]?.checkpoint
  }

  func findUpdate(_ id: OperationID) throws -> StackUpdate {
    guard let update = operation(id)?.update else { throw CancellationError() }
    return update
  }
}

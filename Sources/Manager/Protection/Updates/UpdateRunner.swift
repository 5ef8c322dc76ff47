package import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore
import Stacks

/// Carries out a stored update: prepare, deploy, and roll back if the deploy fails.
///
/// A new leader begins the preparation again, with the same digests. After the deploy it only goes on watching.
package struct UpdateRunner: Sendable {
  /// For how long a rollout may wait for one task, besides the times of its own policy.
  private static let stallLimit = Duration.seconds(15 * 60)

  /// For how long a service may need to reconnect to one that was replaced.
  private static let recoveryLimit = Duration.seconds(120)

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
    if try update.stage == .preparing { try await prepare(backups: backups) }
    if try update.stage == .deploying { try await watchDeploy() }
    if try update.stage == .rollingBack { try await watchRollback() }
    try await context.advance(id) { $0.step = .cleaningUp }
  }

  private func prepare(backups: BackupContext?) async throws {
    if try update.source == .tags {
      return try await UpdatePreparation(context: context, id: id, stack: stack, backups: backups).deployMovedTags()
    }
    guard let rehearse = context.activity.takeUpload(for: id) else {
      throw WarrenError(.failedPrecondition, "the rehearsal was interrupted, and the stack is unchanged; try again")
    }
    try await rehearse(context)
  }

  private func watchDeploy() async throws {
    guard let failure = try await awaitVerdict("deploying") else { return try await finishDeploy() }
    try await context.advance(id) {
      $0.update?.fault = failure.summary
      $0.update?.lastLines = failure.lastLines
    }
    let previous = try update.previousDeploy
    if previous == 0 { throw try error("it was not rolled back, because the stack has no earlier deploy") }
    let specs = store.view.stackDeploys[StackDeploy.id(of: stack, number: previous)]?.services ?? []
    let paths = DataSurvey.pathsToSurvey(for: specs, in: store.view) ?? []
    let survey = await context.nodes.survey(paths: paths, in: store.view, clock: context.clock)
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
    let advice = StackUpdates.restoreAdvice(after: try update, ofStack: stack, in: store.view)
    return WarrenError(.failedPrecondition, "in the deploy, \(try update.fault); \(result)\(advice)")
  }

  /// - Returns: nil once the changed services run.
  private func awaitVerdict(_ step: String) async throws -> ContainerFailure? {
    context.activity.report(CopyProgress(step), of: id)
    let update = try update
    let since = store.now()
    var reached: Set<String> = []
    var stall = Stopwatch(context.clock)
    while true {
      let view = store.view
      let services = try Self.services(of: update, in: view)
      var watch = DeployVerdict.Watch()
      watch.jobs = view.services(ofStack: stack).flatMap(\.spec.startsAfterCompletion)
      for service in services { watch.rollouts[service.id] = update.awaitedRollout(of: service) }
      let verdict = DeployVerdict(
        of: services.map(\.id), in: view, since: since, now: store.now(), waitsForNodes: false, watch: watch)
      let tasks = services.flatMap { service in
        view.tasks(ofService: service.id).filter { $0.revision == watch.rollouts[service.id]?.to ?? service.revision }
      }
      for task in tasks where reached.insert(task.displayName).inserted { stall = Stopwatch(context.clock) }
      let limit = Self.stallLimit + (services.map { $0.rolloutPolicy.delay + $0.rolloutPolicy.monitor }.max() ?? .zero)
      if let problem = verdict.failures.first ?? (stall.elapsed > limit ? verdict.waiting.first : nil) {
        let task = tasks.sorted(on: \.meta.createdAt).last { $0.displayName == problem.name }
        return ContainerFailure(problem, of: task?.serviceName ?? problem.name, task: task)
      }
      if verdict.waiting.isEmpty { return update.stage == .deploying ? try await awaitServing(update) : nil }
      try await context.pause()
    }
  }
  /// The verdict knows only the changed services, and takes an exit with 0 for a success.
  private func awaitServing(_ update: StackUpdate) async throws -> ContainerFailure? {
    let stopwatch = Stopwatch(context.clock)
    while true {
      let view = store.view
      let changed = try Self.services(of: update, in: view).map(\.id)
      let tasks = update.serving.compactMap(view.service(named:)).filter(DrillPlan.isMeantToRun).flatMap(
        view.wantedTasks
      )
      .filter { !$0.isServing && view.isReady($0.nodeID) }
      if let ended = tasks.first(where: { $0.status.state == .complete && changed.contains($0.serviceID) }) {
        return ContainerFailure(endedServer: ended.serviceName, task: ended)
      }
      guard let failing = tasks.first(where: { $0.status.state != .complete }) else { return nil }
      if stopwatch.elapsed > Self.recoveryLimit {
        return ContainerFailure("\(failing.serviceName) is no longer healthy", output: failing.lastLines)
      }
      context.activity.report(CopyProgress("waiting for \(failing.serviceName) to recover"), of: id)
      try await context.pause()
    }
  }

  /// - Throws: during the deploy, if someone else has changed one of the services. That change must not be undone.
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
    try await context.advance(id) { $0.findings += findings }
  }
}

extension StackUpdate {
  /// The rollout that this stage began, also if the service's own policy has rolled it back since.
  fileprivate func awaitedRollout(of service: ClusterService) -> Rollout? {
    guard stage == .deploying, let rollout = service.rollout, rollout.kind == .rollback else { return service.rollout }
    return Rollout(.update, from: rollout.to, to: rollout.from, at: rollout.startedAt)
  }
}

extension StoreView {
  func findUpdate(_ id: OperationID) throws -> StackUpdate {
    guard let update = operation(id)?.update else { throw CancellationError() }
    return update
  }
}

import AccessControl
import ClusterModel
import ClusterStore
import DataRules
import Forecast
package import GRPCCore
import ManagerCore
import Protection
import Stacks
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func applyServices(
    request: Warren_V1_ApplyServicesRequest, context: ServerContext
  ) async throws -> Warren_V1_ApplyServicesResponse {
    try Deploy.requireIntent(of: request)
    var deploy = try Deploy(request, newID: ServiceID.random)
    deploy.isByAdministrator = AuthorizedCall.current?.deployer == nil
    if request.dryRun { return try await preview(deploy) }
    let before = store.view
    let outcome: Committed
    do {
      outcome = try await commit(
        "ApplyServices", requestID: request.requestID, reportsInFull: true, rehearsal: request.rehearsalID,
        allowsCopies: !request.unlessFilesNeeded
      ) {
        try deploy.decided(in: $0)
      }
    } catch is FilesNeeded {
      var answer = try await preview(deploy)
      answer.needsFiles = true
      return answer
    }
    let view = store.view
    var answer = outcome.report
    answer.services = outcome.services.map { serviceAnswer(view.service($0.id) ?? $0, in: view, isListed: true) }
    answer.operationID = outcome.operation?.rawValue ?? ""
    if !request.rehearsalID.isEmpty {
      answer.updateID = StackUpdates.watcher(ofRehearsal: request.rehearsalID).rawValue
    }
    answer.gaps = gaps(openedFor: outcome.services.map(\.id), before: before, after: view)
    answer.previousDeploy = deploy.stack.flatMap(view.stack).flatMap(view.currentDeploy)?.previous ?? 0
    return answer
  }

  package func rollBackStack(
    request: Warren_V1_RollBackStackRequest, context: ServerContext
  ) async throws -> Warren_V1_RollBackStackResponse {
    let from = request.from == 0 ? nil : request.from
    let to = request.to == 0 ? nil : request.to
    let outcome = try await commit("RollBackStack", requestID: request.requestID) { view in
      try Deploy(rollingBack: request.name, from: from, to: to, in: view, sealer: sealer, newID: ServiceID.random)
    }
    let view = store.view
    return .with {
      $0.services = outcome.services.map { serviceAnswer(view.service($0.id) ?? $0, in: view, isListed: true) }
      $0.findings = outcome.report.findings + RollbackLimits.findings(ofStack: request.name, in: view).map(\.wire)
      $0.operationID = outcome.operation?.rawValue ?? ""
      if let deploy = view.stack(request.name).flatMap(view.currentDeploy) { $0.deploy = Self.answer(deploy) }
    }
  }

  package func getStack(
    request: Warren_V1_GetStackRequest, context: ServerContext
  ) async throws -> Warren_V1_GetStackResponse {
    let view = try await currentView()
    let stack = try view.findStack(request.name)
    let lost = await CheckpointCopies(ofStack: stack.name, operationContext).deploysWithLostCopies()
    return .with {
      $0.stack = stack.wire
      $0.stack.sealedFiles = .init()
      $0.summary = Followers.summary(of: stack, in: view)
      $0.commit = $0.summary.commit
      for record in view.volumes where record.origin?.project == stack.name {
        if let path = record.origin?.path, !path.isEmpty { $0.stack.dataPlaces[path] = record.placeText }
      }
      $0.deploys = view.deploys(of: stack).reversed().map { deploy in
        var answer = Self.answer(deploy)
        answer.failed = DeployHistory.hasFailed(deploy, of: stack, in: view)
        if lost.contains(deploy.number) { answer.clearCheckpoint() }
        answer.changedKeys = Self.changedKeys(of: deploy, in: view)
        return answer
      }
    }
  }

  package func claimStack(
    request: Warren_V1_ClaimStackRequest, context: ServerContext
  ) async throws -> Warren_V1_ClaimStackResponse {
    // A deployer's context names its stacks.
    guard AuthorizedCall.current?.deployer == nil else { return .init() }
    try await store.update { try StackMachines.claim(request, sealer: sealer, in: &$0) }
    return .init()
  }

  package func getStackFiles(
    request: Warren_V1_GetStackRequest, context: ServerContext
  ) async throws -> Warren_V1_GetStackFilesResponse {
    try ProjectFiles.files(ofStack: request.name, sealer: sealer, in: try await currentView())
  }

  /// Applies the deploy in a transaction that is never committed, within the caller's limits.
  func dryRun(_ requested: Deploy) async throws -> (deploy: Deploy, outcome: Deploy.Outcome, StoreTransaction) {
    let survey = await survey(for: try requested.decided(in: store.view), in: store.view)
    var transaction = StoreTransaction(base: store.view)
    let deploy = try requested.decided(in: transaction.view)
    let context = Deploy.Context(sealer: sealer, now: store.now(), survey: survey, isDryRun: true)
    let outcome = try deploy.apply(to: &transaction, context)
    try AuthorizedCall.current?.deployer?.review(transaction)
    try AuthorizedCall.current?.deployer?.requireShipped(outcome.paths)
    return (deploy, outcome, transaction)
  }

  func survey(for deploy: Deploy?, in view: StoreView) async -> DataSurvey {
    await survey(deploy?.pathsToSurvey(in: view), dockerVolumes: deploy?.dockerVolumesToSurvey(in: view))
  }

  private func preview(_ requested: Deploy) async throws -> Warren_V1_ApplyServicesResponse {
    let yields = try await checkNodes(for: try requested.decided(in: try await currentView()).specs)
    let (deploy, outcome, transaction) = try await dryRun(requested)
    var answer = try report(on: deploy, outcome, yields: yields, in: transaction)
    let view = transaction.view
    answer.services = outcome.services.compactMap(view.service).map { serviceAnswer($0, in: view, isListed: true) }
    answer.gaps = gaps(openedFor: outcome.services, before: transaction.base, after: view)
    return answer
  }

  /// The forecast's warnings about a deploy. It runs outside the deploy's transaction, and cannot fail the deploy.
  private func gaps(openedFor services: [ServiceID], before: StoreView, after: StoreView) -> [Warren_V1_ProtectionGap] {
    let changed = services.filter { before.service($0)?.spec != after.service($0)?.spec }
    return (try? LossForecast.gaps(openedBy: changed, before: before, after: after, now: store.now())) ?? []
  }

  /// The part of an answer that is the same for a dry run and a commit: everything except the services and the stack's
  /// state.
  private func report(
    on deploy: Deploy, _ outcome: Deploy.Outcome, yields: [Finding], in transaction: StoreTransaction
  ) throws -> Warren_V1_ApplyServicesResponse {
    let placement = try deploy.previewPlacement(of: outcome, in: transaction, now: store.now())
    let findings = outcome.findings + placement.findings + yields
    let view = transaction.view
    return .with {
      $0.findings = findings.map(\.wire)
      $0.effects = outcome.services.compactMap(view.service).map {
        .init(old: transaction.base.service($0.id), new: $0)
      }
      $0.changes = findings.filter(\.isChange).map(\.text)
      $0.warnings = findings.filter { $0.isServiceWarning || $0.isAboutData && $0.severity == .warning }.map(\.text)
      $0.volumes = placement.volumes.map { Self.answer($0) }
      $0.resolvedPaths = outcome.paths.map { path in
        let record = placement.volumes.first { $0.id == path.record } ?? view.volume(path.record)
        return .with {
          $0.serviceName = path.service
          $0.target = path.target
          $0.subpath = path.subpath
          if let record { $0.volume = Self.answer(record) }
        }
      }
    }
  }

  /// Ends a deploy's transaction because a relative path has become a copy, whose files the client has to send first.
  private struct FilesNeeded: Error {}

  private struct Committed {
    var services: [ClusterService]
    var operation: OperationID?
    var report: Warren_V1_ApplyServicesResponse
  }

  /// Commits a deploy once. The request record holds the services' ids, then a semicolon and the operation's id.
  /// - Parameter reportsInFull: whether to return the same full report as a dry run, even for a repeated request, so
  ///   that the client needs no dry run. Otherwise the report has only the findings, and only the first time.
  /// - Throws: `FilesNeeded` if a relative path becomes a copy, and `allowsCopies` is false.
  private func commit(
    _ method: String, requestID: String, reportsInFull: Bool = false, rehearsal: String = "", allowsCopies: Bool = true,
    _ makeDeploy: (StoreView) throws -> Deploy
  ) async throws -> Committed {
    // Ignore errors from `makeDeploy` here. The transaction below calls it again, unless the request is a retry.
    let view = try await currentView()
    let expected = try? makeDeploy(view)
    let yields = try await checkNodes(for: expected?.specs ?? [])
    let survey = await survey(for: expected, in: view)
    return try await store.update { transaction in
      if let record = try transaction.outcome(of: method, requestID: requestID) {
        let parts = record.objectID.split(separator: ";")
        let services = try (parts.first ?? "").split(separator: ",").map { try transaction.service(of: record, id: $0) }
        return Committed(
          services: services, operation: parts.dropFirst().first.map { OperationID(String($0)) },
          report: transaction.deployReport(requestID: requestID) ?? .init())
      }
      let context = Deploy.Context(sealer: sealer, now: store.now(), survey: survey)
      let deploy = try makeDeploy(transaction.view)
      let outcome = try deploy.apply(to: &transaction, context)
      try AuthorizedCall.current?.deployer?.requireShipped(outcome.paths)
      if !allowsCopies, outcome.paths.contains(where: { transaction.view.volume($0.record)?.isPath != true }) {
        throw FilesNeeded()
      }
      if !rehearsal.isEmpty {
        try StackUpdates.watchDeploy(ofStack: deploy.stack ?? "", rehearsedBy: rehearsal, in: &transaction)
      }
      let report: Warren_V1_ApplyServicesResponse =
        reportsInFull
        ? try self.report(on: deploy, outcome, yields: yields, in: transaction)
        : .with { $0.findings = (outcome.findings + yields).map(\.wire) }
      let ids = outcome.services.map(\.rawValue).joined(separator: ",") + (outcome.operation.map { ";\($0)" } ?? "")
      // A deploy that changes nothing writes nothing.
      if transaction.view != transaction.base {
        try transaction.remember(method, requestID: requestID, object: ids)
        if reportsInFull { try transaction.remember(deployReport: report, requestID: requestID) }
      }
      let services = outcome.services.compactMap(transaction.view.service)
      return Committed(services: services, operation: outcome.operation, report: report)
    }
  }

  /// Returns, by service name, the spec keys that the deploy changed. Comparing is costly, so at most ten services are
  /// compared. Values are omitted, because viewers are not allowed to see some of them.
  private static func changedKeys(of deploy: StackDeploy, in view: StoreView) -> [String: String] {
    let before = view.stackDeploys[StackDeploy.id(of: deploy.stack, number: deploy.number - 1)]?.services ?? []
    var keys: [String: String] = [:]
    for change in deploy.changes.filter({ $0.kind == .service }).prefix(10) {
      guard let old = before.first(where: { $0.name == change.name }),
        let new = deploy.services.first(where: { $0.name == change.name }),
        let found = try? SpecFields.differences(old, new), !found.isEmpty
      else { continue }
      keys[change.name] = found.map(\.key).abridgedList
    }
    return keys
  }

  /// Converts a deploy for a listing. Omits its rollback data, since ten full deploys would not fit in one message.
  private static func answer(_ deploy: StackDeploy) -> Warren_V1_StackDeploy {
    var deploy = deploy
    deploy.services = []
    deploy.networks = []
    deploy.secrets = []
    deploy.volumes = []
    return deploy.wire
  }
}

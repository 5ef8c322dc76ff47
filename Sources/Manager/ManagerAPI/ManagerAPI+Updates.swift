import AccessControl
import ClusterModel
import ClusterStore
import Dispatching
package import GRPCCore
import ManagerCore
import Protection
import Stacks
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func checkImages(
    request: Warren_V1_CheckImagesRequest, context: ServerContext
  ) async throws -> Warren_V1_CheckImagesResponse {
    let view = try await currentView()
    if !request.stack.isEmpty { _ = try view.findStack(request.stack) }
    let caller = AuthorizedCall.current
    let services = ImageChecks.services(ofStack: request.stack, in: view).filter {
      caller?.deployer?.stacks.contains($0.spec.stack ?? "") ?? true
    }
    let results = try await whileLeading(context) {
      await ImageChecker(operationContext).check(services) { _ in true }
    }
    let now = store.now()
    var checks: [ImageCheck] = []
    for result in results {
      if caller?.context?.role == .viewer {
        checks.append(ImageChecks.check(after: result, now: now, in: store.view))
      } else {
        checks += try await store.update { try ImageChecks.record([result], now: now, in: &$0) }
      }
    }
    return .with { $0.checks = checks.map(\.wire) }
  }

  package func startUpdate(
    request: Warren_V1_StartUpdateRequest, context: ServerContext
  ) async throws -> Warren_V1_StartUpdateResponse {
    let id = OperationID.random()
    var update = StackUpdate(request.hasDeploy ? .file : .tags)
    update.uncopied = request.noCopy
    if request.hasDeploy {
      activity.keep(try await planFile(request.deploy, request.mountChanges.map(MountChange.init(wire:))), for: id)
    } else {
      update.services = request.services
      update.rehearses = !request.noRehearsal
    }
    // Drop the in-memory plan if no operation was stored, as happens when the request is refused or is a retry.
    defer { if store.view.operation(id) == nil { activity.keep(nil, for: id) } }
    let operations = try await start("StartUpdate", requestID: request.requestID) { transaction in
      let stack = request.hasDeploy ? request.deploy.stack : request.stack
      try StackUpdates.start(update, ofStack: stack, as: id, in: &transaction)
      return [id]
    }
    return .with { $0.operation = operations.first ?? .init() }
  }

  private func planFile(_ request: Warren_V1_ApplyServicesRequest, _ changes: [MountChange]) async throws -> FilePlan {
    if request.stack.isEmpty { throw WarrenError(.invalidArgument, "only a stack can be rehearsed; name one") }
    var deploy = try Deploy(request, newID: ServiceID.random)
    deploy.isByAdministrator = AuthorizedCall.current?.deployer == nil
    let (_, outcome, transaction) = try await dryRun(deploy)
    if let missing = outcome.findings.first(where: { [.missingExternal, .notBuilt].contains($0.kind) }) {
      throw WarrenError(.notFound, missing.text)
    }
    return (basis: transaction.base, planned: transaction.view, mountChanges: changes)
  }
}

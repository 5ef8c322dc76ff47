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
  package func startRestore(
    request: Warren_V1_StartRestoreRequest, context: ServerContext
  ) async throws -> Warren_V1_StartRestoreResponse {
    let view = try await currentView()
    var restore = try RestoreRequest(wire: request.restore)
    try restore.validate()
    restore.rollback?.stopped = []
    restore.node = try restore.node.map { try view.findNode($0.rawValue).id }
    var plan: RestorePlan?
    // A retried request needs no plan: it is answered from the stored record of the first attempt.
    let isNew = view.request(Identifier(request.requestID)) == nil
    if isNew, let rollback = DataRollback(restore, operationContext) {
      plan = try await rollback.plan()
    } else if isNew {
      let listing = try await context.whileConnected { [restore] in
        try await RestoreSources(sealer: sealer).list(for: restore, in: view)
      }
      if restore.scope != .lost {
        plan = try RestorePlan(restore, from: await listing.surveyed(for: restore, operationContext), in: store.view)
      }
    }
    var response = Warren_V1_StartRestoreResponse()
    response.findings = plan?.findings.map(\.wire) ?? []
    if restore.rollback != nil {
      response.findings += RollbackLimits.findings(ofStack: restore.name, withData: true, in: view).map(\.wire)
    }
    response.choices = plan?.choices.mapValues(\.rawValue) ?? [:]
    if request.dryRun { return response }
    let operations = try await start("StartRestore", requestID: request.requestID) {
      [try RestoreSteps.startRestore(restore, plan: plan, in: &$0)]
    }
    response.operation = operations.first ?? .init()
    return response
  }
}

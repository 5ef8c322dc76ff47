import ClusterModel
import ClusterStore
package import GRPCCore
import Manager
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func checkDeploy(
    request: Warren_V1_CheckDeployRequest, context: ServerContext
  ) async throws -> Warren_V1_CheckDeployResponse {
    let view = try await currentView()
    let now = store.now()
    let verdict = DeployVerdict(
      of: try Set(request.serviceIds).map(view.findService).sorted { $0.spec.name < $1.spec.name }.map(\.id), in: view,
      since: request.hasSince ? Timestamp(wire: request.since) : now, now: now, waitsForNodes: request.waitForNodes,
      untilStarted: request.untilStarted)
    return .with {
      $0.checkedAt = now.wire
      $0.failures = verdict.failures.map(\.wire)
      $0.waiting = verdict.waiting.map(\.wire)
      $0.notes = verdict.notes
    }
  }
}

extension DeployVerdict.Problem {
  fileprivate var wire: Warren_V1_DeployProblem {
    .with {
      $0.name = name
      $0.message = message
      $0.lastLines = lastLines
    }
  }
}

import ClusterModel
import ClusterStore
package import GRPCCore
import Stacks
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func checkDeploy(
    request: Warren_V1_CheckDeployRequest, context: ServerContext
  ) async throws -> Warren_V1_CheckDeployResponse {
    let view = try await currentView()
    let now = store.now()
    var watch = DeployVerdict.Watch()
    for (id, rollout) in request.watch.rollouts {
      watch.rollouts[try view.findService(id).id] = try Rollout(wire: rollout)
    }
    watch.jobs = request.watch.jobs
    watch.wayBack = request.watch.wayBack.isEmpty ? nil : request.watch.wayBack
    watch.isLenient = request.watch.lenient
    watch.awaitsOnlyReplicas = request.watch.lenient && request.watch.onlyReplicas
    let verdict = DeployVerdict(
      of: try Set(request.serviceIds).map(view.findService).sorted(on: \.spec.name).map(\.id), in: view,
      since: request.hasSince ? Timestamp(wire: request.since) : now, now: now, waitsForNodes: request.waitForNodes,
      untilStarted: request.untilStarted, watch: request.hasWatch ? watch : nil)
    return .with {
      $0.checkedAt = now.wire
      $0.failures = verdict.failures.map(\.wire)
      $0.waiting = verdict.waiting.map(\.wire)
      $0.notes = verdict.notes
      $0.progress = verdict.progress.map(\.wire)
      $0.keepWaiting = verdict.keepsWaiting
    }
  }
}

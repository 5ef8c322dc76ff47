import ClusterModel
import ClusterStore
package import GRPCCore
import Stacks
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  /// How long an answer is held back while it has no news, and while its only news is progress.
  private static let verdictHolds = (unchanged: Duration.seconds(1), progress: Duration.milliseconds(200))

  /// Answers with the verdict. Given the previous answer, it first waits for news, which saves the caller from polling.
  package func checkDeploy(
    request: Warren_V1_CheckDeployRequest, context: ServerContext
  ) async throws -> Warren_V1_CheckDeployResponse {
    guard request.hasPrevious else { return try verdict(on: request, in: await currentView()) }
    _ = try await currentView()
    let began = ContinuousClock.now
    // Time alone can change the verdict, most often just after a container has started.
    var pauses = ExponentialBackoff(.milliseconds(30)...(.milliseconds(200)))
    while true {
      let (view, changes) = store.watch([.task, .service])
      defer { changes.finish() }
      let judgingBegan = ContinuousClock.now
      let answer = try verdict(on: request, in: consume view)
      let isSame = answer.progress == request.previous.progress && answer.waiting == request.previous.waiting
      let hold = isSame ? Self.verdictHolds.unchanged : Self.verdictHolds.progress
      if answer.isUrgent(after: request.previous) || .now >= began + hold { return answer }
      // Rest for as long as the judging took, so that a burst of changes leaves CPU time for the control loops.
      try await Task.sleep(for: .now - judgingBegan)
      guard let events = try? await withDeadline(pauses.next(), changes.nextBatch) else { continue }
      if events.isEmpty { return answer }
      pauses.reset()
    }
  }

  private func verdict(
    on request: Warren_V1_CheckDeployRequest, in view: StoreView
  ) throws -> Warren_V1_CheckDeployResponse {
    let now = store.now()
    var watch = DeployVerdict.Watch()
    for (id, rollout) in request.watch.rollouts {
      watch.rollouts[try view.findService(id).id] = try Rollout(wire: rollout)
    }
    watch.jobs = request.watch.jobs
    watch.wayBack = request.watch.wayBack.isEmpty ? nil : request.watch.wayBack
    watch.isLenient = request.watch.lenient
    watch.awaitsOnlyReplicas = request.watch.lenient && request.watch.onlyReplicas
    watch.skipsMonitor = request.watch.skipMonitor
    watch.optional = request.watch.optional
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

extension Warren_V1_CheckDeployResponse {
  /// Whether the caller should have this answer at once: it is final, or something new has gone wrong.
  fileprivate func isUrgent(after previous: Self) -> Bool {
    waiting.isEmpty || failures != previous.failures || keepWaiting != previous.keepWaiting
      || progress.flatMap(\.setbacks) != previous.progress.flatMap(\.setbacks)
  }
}

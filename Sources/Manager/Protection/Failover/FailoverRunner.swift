package import ClusterModel
package import ClusterStore
import DataRules
package import ManagerCore

/// Carries out a stored failover. See docs/design/operations.md.
package struct FailoverRunner {
  let context: OperationContext
  let id: OperationID
  let request: FailoverRequest
  /// Waits until the group's primary has no lease and cannot get a new one. Called for a group that is being promoted.
  let revoke: @Sendable (StandbyGroup) async throws -> Void

  package init(
    context: OperationContext, id: OperationID, request: FailoverRequest,
    revoke: @escaping @Sendable (StandbyGroup) async throws -> Void
  ) {
    self.context = context
    self.id = id
    self.request = request
    self.revoke = revoke
  }

  private var store: ClusterStore { context.store }

  package func run() async throws {
    let group = store.view.standbyGroups[StandbyGroupID(request.group)]
    // Waiting for the primary gains nothing if no write is lost.
    while [request.isLossless ? nil : group?.primary, group?.standbyNode].compactMap(\.self).contains(
      where: context.isReconnecting)
    {
      report("waiting for nodes")
      try await context.pause()
    }
    if request.isSwitchover { return try await switchOver() }
    if try store.view.findOperation(id.rawValue).failoverStage != .promoting { try await fence() }
    try await promote()
  }

  /// Allows the primary to get leases again, after a failover that ended without switching to the standby.
  package static func withdrawPromotion(
    of operation: inout ClusterOperation, in transaction: inout StoreTransaction
  ) throws {
    guard operation.isPromotion else { return }
    for var group in transaction.view.standbyGroups where group.promotion?.operation == operation.id {
      group.promotion = nil
      try transaction.put(group)
    }
    // The directories that were promoted may hold the last copy of the data, so report them instead of deleting them.
    operation.findings += operation.copies.map { copy in
      let text =
        "node \(copy.node) may have the standby of \(copy.volume) as an unknown volume; "
        + "to use that: warren volume adopt \(copy.dataID)"
      return Finding(.dataLeft, ObjectName(.volume, copy.volume), on: copy.node, text: text)
    }
    operation.copies = []
  }

  private func switchOver() async throws {
    let plan = try FailoverPlan(request, in: store.view)
    try await context.advance(id) {
      $0.step = .copying
      $0.attempts += 1
      $0.targetNode = plan.target
    }
    do {
      try await switchOver(plan)
    } catch let error as WarrenError {
      try Task.checkCancellation()
      let isPassing =
        [.unavailable, .conflict].contains(error.code)
        || ![plan.group.primary, plan.target].allSatisfy(context.nodes.isConnected)
      let mayRepeat = try isPassing && store.view.findOperation(id.rawValue).attempts < VolumeMover.mostAttempts
      var message = "the switchover failed, and the data stays on node \(plan.group.primary); \(error.message)"
      if error.code == .dataLoss { message += "; to use the standby as it is, shut that node down and try again" }
      throw WarrenError(mayRepeat ? .unavailable : .failedPrecondition, message)
    }
  }

  private func switchOver(_ plan: FailoverPlan) async throws {
    let copy = DirectCopy(context: context, id: id, group: plan.group, target: plan.target)
    // Give up if the primary develops a fault, since its services may then never stop.
    let volumes = try await withCancellation(when: { await faultOfPrimary() }) {
      try await copy.sendMost()
      let action = "switched over to node \(plan.target)"
      let volumes = try await context.lockVolumes(for: id, action: action, isNewAttempt: false) {
        try requireUnchanged(plan, in: $0).volumes
      }
      try await copy.sendRest()
      return volumes.filter { $0.shared == nil }
    }
    let copies = volumes.compactMap { $0.standbyLocation(on: plan.target, now: store.now()) }
    try await context.update { transaction in
      try requireUnchanged(plan, in: transaction.view)
      try transaction.advance(id) { $0.copies = copies }
    }
    try await commit(try await copy.promote(volumes, to: copies), of: copy)
  }

  @discardableResult
  private func requireUnchanged(_ plan: FailoverPlan, in view: StoreView) throws -> FailoverPlan {
    let current = try FailoverPlan(request, in: view)
    if current.group.generation == plan.group.generation { return current }
    throw WarrenError(.conflict, "the standby was changed during the switchover")
  }

  /// Waits for the primary's lease to expire, then records the directories that the standby copy will become. If the
  /// primary comes back before that, it remains the primary.
  private func fence() async throws {
    let group = try FailoverPlan(request, in: store.view).group
    try await revokeLeases(of: group)
    let reading = try await recoverReplica(of: group)
    try await context.update { transaction in
      let plan = try FailoverPlan(request, in: transaction.view)
      let fenced = try plan.confirm(request, with: reading)
      try transaction.advance(id) { operation in
        operation.work = .failOver(fenced, .promoting)
        operation.copies = plan.copied.map {
          DataLocation(node: plan.target, dataID: VolumeID.random().rawValue, volume: $0.name)
        }
      }
    }
  }

  /// Has a standby's node that runs 0.8.0 replay the database's log, if one continues its copy.
  /// - Returns: the copy as it is afterwards.
  private func recoverReplica(of group: StandbyGroup) async throws -> ReplicaReading? {
    let reading = try await context.readReplica(of: group)
    guard reading?.replica.walAge != nil, let node = group.standbyNode.flatMap(store.view.node),
      node.description.featureLevel < .release09
    else { return reading }
    report("replaying the database's log on node \(node.id)")
    do {
      try await withCancellation(when: { await firstObstacle() }) {
        try await context.nodes.replicas(on: node.id).replayWAL(ofGroup: group.id.rawValue)
      }
    } catch {
      throw WarrenError(.unavailable, "the database's log was not replayed on node \(node.id)", cause: error)
    }
    return try await context.readReplica(of: group)
  }

  /// Turns the standby copy into the live data. Errors are retried unless the primary is back, because the standby's
  /// node may already have completed that step.
  private func promote() async throws {
    let view = store.view
    let operation = try view.findOperation(id.rawValue)
    let copies = operation.copies
    guard let group = view.standbyGroups[StandbyGroupID(request.group)],
      let target = copies.first?.node ?? operation.targetNode,
      view.node(target) != nil
    else { throw WarrenError(.failedPrecondition, "the standby was removed during the failover") }
    let volumes = try copies.map { try view.findVolume($0.volume) }
    let copy = DirectCopy(context: context, id: id, group: group, target: target)
    do {
      report("promoting the standby on node \(target)")
      try await commit(try await copy.promote(volumes, to: copies), of: copy)
    } catch let error as WarrenError where error.code != .failedPrecondition || !context.nodes.isConnected(target) {
      let problem = "the standby on node \(target) was not promoted; \(error.message)"
      report(problem)
      guard store.view.hasPrimary(group) else { throw WarrenError(.unavailable, problem) }
      throw WarrenError(.failedPrecondition, "\(problem); node \(group.primary) is back, and keeps the data")
    }
  }

  private func revokeLeases(of group: StandbyGroup) async throws {
    guard group.promotion?.operation == id else {
      throw WarrenError(.failedPrecondition, "the failover was withdrawn; run the command again")
    }
    report("waiting until the lease of node \(group.primary) has ended")
    do {
      try await withCancellation(when: { await firstObstacle() }) { try await revoke(group) }
    } catch {
      // Throw a retryable error, so that the next attempt plans again and decides whether the failure is final.
      throw WarrenError(.unavailable, "the lease of node \(group.primary) was not revoked", cause: error)
    }
  }

  private func faultOfPrimary() async -> any Error {
    let group = StandbyGroupID(request.group)
    _ = await store.until([.standbyGroup]) { $0.standbyGroups[group]?.fault != nil }
    let fault = store.view.standbyGroups[group]?.fault?.text ?? "has a fault"
    return WarrenError(.failedPrecondition, "that node \(fault); run the command again to see what would be lost")
  }

  private func firstObstacle() async -> any Error {
    _ = await store.until([.node, .standbyGroup]) { (try? FailoverPlan(request, in: $0)) == nil }
    return CancellationError()
  }

  private func commit(_ promoted: [PromotedData], of copy: DirectCopy) async throws {
    let change = FailoverSwitch(id: id, group: copy.group, target: copy.target, promoted: promoted, now: store.now())
    try await context.update { try change.apply(in: &$0) }
    context.activity.report(nil, of: id)
  }

  private func report(_ step: String) { context.activity.report(CopyProgress(step), of: id) }
}

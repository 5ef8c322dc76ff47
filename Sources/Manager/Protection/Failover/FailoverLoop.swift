package import ClusterModel
import ClusterStore
import DataRules
import Logging
package import ManagerCore
package import NIOConcurrencyHelpers
package import Orchestration

/// The leader's loop that starts automatic failovers, and records the reason when a failover cannot start.
package struct FailoverLoop: Sendable {
  let context: OperationContext
  let leaseObstacle: @Sendable (StandbyGroup, Promotion.Replica?) async -> Promotion.Obstacle?
  /// Why each group's failover has not started. `FailoverConditions` reports these reasons.
  let obstacles: NIOLockedValueBox<[StandbyGroupID: String]>
  let loops: LoopContext

  package init(
    context: OperationContext,
    leaseObstacle: @escaping @Sendable (StandbyGroup, Promotion.Replica?) async -> Promotion.Obstacle?,
    obstacles: NIOLockedValueBox<[StandbyGroupID: String]>, loops: LoopContext
  ) {
    self.context = context
    self.leaseObstacle = leaseObstacle
    self.obstacles = obstacles
    self.loops = loops
  }

  private static let pollInterval = Duration.milliseconds(400)
  private static let retryDelay = Duration.seconds(30)

  private var store: ClusterStore { context.store }

  package func run() async {
    await LeaderLoop("start-failovers", in: loops).run(wakingOn: [.node, .standbyGroup]) {
      await pass() ? .again(after: Self.pollInterval) : .done
    }
    obstacles.withLockedValue { $0 = [:] }
  }

  /// - Returns: whether any standby group that has automatic failover has lost its primary.
  @discardableResult
  func pass() async -> Bool {
    let groups = store.view.groupsWithoutPrimary.filter { $0.policy.failover == .auto }
    obstacles.withLockedValue { $0 = $0.filter { groups.map(\.id).contains($0.key) } }
    await withDiscardingTaskGroup { tasks in
      for group in groups {
        tasks.addTask {
          let obstacle = await start(group)
          obstacles.withLockedValue { $0[group.id] = obstacle }
        }
      }
    }
    return !groups.isEmpty
  }

  /// - Returns: why the failover has not started, or nil.
  private func start(_ group: StandbyGroup) async -> String? {
    let view = store.view
    if let obstacle = storedObstacle(to: group, in: view) { return obstacle }
    do {
      let plan = try FailoverPlan(group, in: view)
      let reading = try await context.readReplica(of: group)
      let replica = reading.map {
        Promotion.Replica(
          epoch: $0.replica.epoch, generation: $0.replica.generation, isFenced: $0.replica.isFenced,
          age: max($0.replica.age, store.now() - $0.dataTime))
      }
      if let obstacle = await leaseObstacle(group, replica) { return "\(obstacle)" }
      if let reading, !group.isReady(reading.replica) {
        return "its standby is from before its services were first healthy"
      }
      var request = try plan.request(with: reading)
      if !request.emptyVolumes.isEmpty { return "\(request.emptyVolumes.abridgedList) has no copy yet" }
      request.isAutomatic = true
      guard !request.isSwitchover, let name = plan.volumes.first?.name else { return nil }
      try await context.update { transaction in
        try transaction.check(group)
        _ = try FailoverPlan.start(request, of: name, in: &transaction)
      }
      loops.logger.warning("failover.begun", metadata: ["volume": "\(name)", "to": "\(plan.target)"])
      return nil
    } catch {
      return (error as? WarrenError)?.message ?? "the standby's node did not answer"
    }
  }

  /// Whether the promotion was tried since the primary failed.
  /// - Parameter fault: when a primary that is up began to fail.
  private static func belongsToOutage(_ promotion: ClusterOperation, of primary: ClusterNode?, fault: Timestamp?)
    -> Bool
  {
    if let fault { return promotion.meta.createdAt >= fault }
    guard let primary else { return true }
    // The version alone is not enough, because a down node's record changes too, for example with a drain.
    return promotion.meta.version > primary.meta.version || promotion.meta.createdAt > primary.stateSince
  }

  private func storedObstacle(to group: StandbyGroup, in view: StoreView) -> String? {
    if view.unfinishedFailover(of: group.id) != nil { return "\(Promotion.Obstacle.underWay)" }
    let fault = view.isReady(group.primary) ? group.fault : nil
    if let fault, store.now() - fault.since < fault.grace { return "its node is given time to recover" }
    let earlier = view.operations.filter {
      $0.isPromotion && $0.failover?.group == group.id.rawValue && $0.failover?.epoch == group.epoch
        && Self.belongsToOutage($0, of: view.node(group.primary), fault: fault?.since)
    }
    if earlier.contains(where: { $0.state == .cancelled }) { return "its failover was cancelled" }
    if earlier.contains(where: { (.zero..<Self.retryDelay).contains(store.now() - $0.meta.updatedAt) }) {
      return "its last failover failed (see: warren operation list)"
    }
    let placement = StandbyPlacement(view.volumes(of: group), in: view)
    return FailoverPlan.obstacle(to: group, in: view) ?? group.standbyNode.flatMap(placement.obstacleToServing)
  }
}

extension StoreView {
  package var groupsWithoutPrimary: [StandbyGroup] { standbyGroups.filter { $0.move == nil && !hasPrimary($0) } }
}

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

  private var store: ClusterStore { context.store }

  package func run() async {
    await LeaderLoop("start-failovers", in: loops).run(wakingOn: [.node, .standbyGroup]) {
      await pass() ? .again(after: Self.pollInterval) : .done
    }
    obstacles.withLockedValue { $0 = [:] }
  }

  /// - Returns: whether any primary is shutting down, or a group that has automatic failover has lost its primary.
  @discardableResult
  func pass() async -> Bool {
    let leaving = store.view.standbyGroups.filter {
      $0.move == nil && store.view.hasPrimary($0)
        && store.view.node($0.primary)?.isRebooting == true
    }
    for group in leaving { try? await noteShutdown(of: group) }
    let groups = store.view.groupsWithoutPrimary.filter(\.policy.failover.hasFence)
    obstacles.withLockedValue { $0 = $0.filter { groups.map(\.id).contains($0.key) } }
    await withDiscardingTaskGroup { tasks in
      for group in groups {
        tasks.addTask {
          let obstacle = await start(group)
          obstacles.withLockedValue { $0[group.id] = obstacle }
        }
      }
    }
    return !groups.isEmpty || !leaving.isEmpty
  }

  /// Counts a primary as lost as soon as it has given its lease back, long before its silence would show that.
  private func noteShutdown(of group: StandbyGroup) async throws {
    guard store.view.isReady(group.standbyNode),
      try await context.readReplica(of: group)?.isFinal(in: group, store.view) == true
    else { return }
    try await context.update { transaction in
      try transaction.check(group)
      var lost = group
      lost.fault = PrimaryFault(.shutdown, since: store.now())
      try transaction.put(lost)
    }
  }

  /// - Returns: why the failover has not started, or nil.
  private func start(_ group: StandbyGroup) async -> String? {
    let view = store.view
    if let obstacle = AutomaticFailover.storedObstacle(to: group, in: view, now: store.now()) { return obstacle }
    do {
      let plan = try FailoverPlan(group, in: view)
      let reading = try await context.readReplica(of: group)
      var replica = reading?.state(in: group, at: store.now())
      replica?.isFinal = reading?.isFinal(in: group, view) == true
      let wait = await leaseObstacle(group, replica)
      if let obstacle = AutomaticFailover.obstacle(toLossIn: group, with: reading, in: view) { return obstacle }
      if let wait { return "\(wait)" }
      let request = try AutomaticFailover.request(of: plan, with: reading)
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
}

extension StoreView {
  package var groupsWithoutPrimary: [StandbyGroup] { standbyGroups.filter { $0.move == nil && !hasPrimary($0) } }
}

import ClusterModel
import ClusterStore
import DataRules
package import ManagerCore
import Orchestration

/// A loop on the leader that spreads replicas again once a node is back and steady. It moves one task at a time, and
/// only of a service whose replicas all share a node, or a value of their spread preference.
package enum Respreading {
  private static let interval = Duration.seconds(5)
  /// For how long after a node has become steady the loop looks for tasks to move.
  private static let window = Duration.seconds(3600)

  struct Move: Hashable {
    let task: TaskID
    let from: NodeID?
    let to: NodeID
    /// The paths that the task reads. A deploy has not asked a node that was away for them.
    let paths: [String]
  }

  package static func run(_ context: OperationContext, in loops: LoopContext) async {
    var hasPaths: [Move: Bool] = [:]
    await LeaderLoop("spread-replicas", in: loops).run(wakingOn: [.node, .cluster]) {
      let now = loops.store.now()
      guard !returnedNodes(in: loops.store.view, now: now).isEmpty else {
        hasPaths = [:]
        return .done
      }
      let unchecked = try await context.update { [hasPaths] in try moveOne(hasPaths: hasPaths, now: now, in: &$0) }
      if let move = unchecked {
        let survey = await context.nodes.survey(paths: move.paths, in: loops.store.view)
        let states = [move.from, move.to].map { node in move.paths.compactMap { survey.state(of: $0, on: node) } }
        if states.allSatisfy({ $0.count == move.paths.count }) { hasPaths[move] = states[0] == states[1] }
      }
      return .again(after: interval)
    }
  }

  private static func returnedNodes(in view: StoreView, now: Timestamp) -> [ClusterNode] {
    guard view.nodes.count > 1, view.cluster?.rebalancesAutomatically != false else { return [] }
    return view.nodes.filter { node in
      node.isWorker && node.state == .ready && !node.isOutdated
        && ReturningNodes.steadyAt(node).map { now < $0 + window } == true
    }
  }

  /// - Parameter hasPaths: for the moves that were checked, whether the new node has the paths as the old one does.
  /// - Returns: the next move, if it has to be checked first.
  @discardableResult
  static func moveOne(hasPaths: [Move: Bool] = [:], now: Timestamp, in transaction: inout StoreTransaction) throws
    -> Move?
  {
    let view = transaction.view
    let steady = returnedNodes(in: view, now: now).filter { ReturningNodes.steadyAt($0) ?? now <= now }
    // An operation, such as an update with its rehearsal, would take a rebalance for another user's change.
    guard let returnedAt = steady.compactMap(\.returnedAt).max(), view.operations.allSatisfy(\.isFinished),
      !view.services.contains(where: { $0.rollout?.isAutomatic == true && $0.rollout?.state == .running })
    else { return nil }
    let nodes = view.nodeDirectory
    for service in view.services.filter({ $0.spec.mode.replicas ?? 0 > 1 }).sorted(on: \.spec.name) {
      let tasks = view.wantedTasks(of: service)
      // Whatever has begun since the return had that node to choose from. So a failed move is not repeated either.
      guard (tasks.map(\.meta.createdAt) + [service.rollout?.startedAt ?? .epoch]).allSatisfy({ $0 < returnedAt }),
        let (task, place) = Rebalancer.crowded(service, tasks: tasks, among: view.services, nodes: nodes)
      else { continue }
      var draft = transaction
      let reason = "\(task.displayName) moves, because all replicas share \(place)"
      try Rebalancing.start(moving: [task], because: reason, now: now, in: &draft)
      guard let next = successor(of: task, now: now, in: draft), let target = next.nodeID.flatMap(view.node),
        ReturningNodes.steadyAt(target) ?? now <= now,
        Rebalancer.sharedPlace(of: tasks.filter { $0.id != task.id } + [next], nodes: nodes) != place,
        next.nodeID != task.nodeID
      else { continue }
      let move = Move(
        task: task.id, from: task.nodeID, to: target.id, paths: task.spec.container.mounts.compactMap(\.dataPath))
      guard let isPossible = move.paths.isEmpty ? true : hasPaths[move] else { return move }
      if !isPossible { continue }
      transaction = draft
      break
    }
    return nil
  }

  /// The task's replacement, as the scheduler would place it.
  private static func successor(of task: ClusterTask, now: Timestamp, in draft: StoreTransaction) -> ClusterTask? {
    let next = ClusterTask(
      id: .random(), serviceID: task.serviceID, serviceName: task.serviceName, slot: task.slot, revision: task.revision,
      spec: task.spec)
    let pass = Scheduler.placement(
      of: Array(draft.tasks) + [next], nodes: draft.nodes, volumes: VolumeBinder(draft) { .random() },
      claims: draft.roomClaims, now: now)
    return pass.changed.first { $0.id == next.id && $0.isPlaced }
  }
}

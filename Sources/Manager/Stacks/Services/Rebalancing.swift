package import ClusterModel
package import ClusterStore
import Orchestration
import WarrenAPI
package import WarrenProto

package enum Rebalancing {
  /// Tasks to be moved are given this revision number. No template has it, so a rollout replaces exactly those tasks.
  private static let surplusRevision: UInt64 = 0

  /// Starts a rollout for each service that has tasks to move. Its revision, image and rollback target do not change.
  package static func rebalance(
    singleReplicas: Bool = false, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [Warren_V1_TaskMove] {
    let view = transaction.view
    let moves = moves(among: Array(view.nodes), singleReplicas: singleReplicas, now: now, in: view)
    try start(moving: moves.map(\.task), now: now, in: &transaction)
    return moves.map(\.wire)
  }

  /// - Parameter reason: why the leader moves these tasks by itself; nil if a user has asked for it.
  static func start(
    moving tasks: [ClusterTask], because reason: String? = nil, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    for var task in tasks {
      task.revision = surplusRevision
      try transaction.put(task)
    }
    for var service in Set(tasks.map(\.serviceID)).sorted().compactMap(transaction.view.service) {
      service.rollout = Rollout(.update, from: service.rollout?.from ?? service.revision, to: service.revision, at: now)
      service.rollout?.isRebalance = true
      service.rollout?.isAutomatic = reason != nil
      service.rollout?.message = reason ?? ""
      service.imageDigests[surplusRevision] = service.imageDigests[service.revision]
      try transaction.put(service)
    }
  }

  /// The moves that a rebalance skips unless `singleReplicas` is set: those of services with a single replica.
  package static func heldBack(now: Timestamp, in view: StoreView) -> [Warren_V1_TaskMove] {
    moves(among: Array(view.nodes), singleReplicas: true, now: now, in: view)
      .filter { view.service($0.task.serviceID)?.spec.isSingleContainer == true }.map(\.wire)
  }

  /// A hint that a rebalance would move tasks to the joining node, or nil if none would move.
  package static func rebalanceNote(for joining: ClusterNode, now: Timestamp, in view: StoreView) -> String? {
    // Simulate the node as it will be once it has its session and its addresses.
    var node = joining
    node.state = .ready
    node.blocks = view.nodes.first { !$0.blocks.isEmpty }?.blocks ?? []
    let count = moves(among: view.nodes.filter { $0.id != node.id } + [node], now: now, in: view).count {
      $0.to == node.id
    }
    if count == 0 { return nil }
    return "running tasks stay where they are; on a manager, 'warren node rebalance' moves \(count) of them here"
  }

  private static func moves(
    among nodes: [ClusterNode], singleReplicas: Bool = false, now: Timestamp, in view: StoreView
  ) -> [Rebalancer.Move] {
    Rebalancer.moves(
      services: Array(view.services), tasks: Array(view.tasks), nodes: nodes, singleReplicas: singleReplicas, now: now)
  }
}

extension Rebalancer.Move {
  fileprivate var wire: Warren_V1_TaskMove {
    .with {
      $0.taskID = task.id.rawValue
      $0.name = task.displayName
      $0.fromNodeID = task.nodeID?.rawValue ?? ""
      $0.toNodeID = to.rawValue
    }
  }
}

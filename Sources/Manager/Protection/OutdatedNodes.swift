import ClusterModel
import ClusterStore
import ManagerCore

/// Finds the outdated node that an operation would depend on, so that it is refused before it changes anything.
enum OutdatedNodes {
  /// Why one of the nodes takes no new work, or nil if they all do.
  static func obstacle(toUsing nodes: [NodeID], in view: StoreView) -> String? {
    nodes.sorted().compactMap { view.node($0)?.outdatedReason }.first
  }

  /// Why one of the tasks could not start again once it is stopped. A node that is down counts as any other lost node.
  static func obstacle(toStopping tasks: [ClusterTask], in view: StoreView) -> String? {
    let nodes = tasks.filter { !$0.status.state.isTerminal }.compactMap(\.nodeID)
    return obstacle(toUsing: nodes.filter(view.isReady), in: view)
  }
}

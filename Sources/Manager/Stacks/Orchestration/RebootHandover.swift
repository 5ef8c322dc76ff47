package import ClusterModel
package import ClusterStore
import DataRules
import Orchestration

/// Tells a node that is shutting down whether traffic still depends on its containers. Pure.
package enum RebootHandover {
  /// How long a reverse proxy needs to learn from the Docker API that a node is about to reboot.
  private static let proxyDelay = Duration.seconds(5)

  /// Returns the node's tasks that may still receive traffic. These are the tasks that are being replaced. During the
  /// first `proxyDelay` of the reboot, they also include tasks whose service runs on other nodes too.
  package static func leavingTasks(of node: ClusterNode, now: Timestamp, in view: StoreView) throws -> [ClusterTask] {
    guard node.isRebooting, let deadline = node.orderedRestart?.deadline else { return [] }
    // The control loops may not have reacted to the reboot yet, so simulate their next pass.
    var planned = StoreTransaction(base: view)
    try WriterGroup.moveAll(now: now, in: &planned)
    let services = Set(view.tasks(onNode: node.id).map(\.serviceID)).sorted()
    let reconciler = Reconciler(now: now, newID: { .random() }, budget: TransactionBudget(bytes: .max))
    _ = try reconciler.run(services, placement: true, in: &planned)
    let isRecent = deadline - now > OrderedRestart.rebootLimit - proxyDelay
    return planned.view.tasks(onNode: node.id).filter { task in
      guard task.run == nil, task.isPlaced, !task.status.state.isTerminal else { return false }
      guard task.isMeantToRun else { return true }
      return planned.view.tasks(ofService: task.serviceID).contains { other in
        guard other.isMeantToRun, other.isPlaced, other.nodeID != node.id else { return false }
        return task.slot > 0 && other.slot == task.slot || isRecent && other.status.isServing
      }
    }
  }
}

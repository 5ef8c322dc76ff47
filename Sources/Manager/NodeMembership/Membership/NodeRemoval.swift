package import ClusterModel
package import ClusterStore
import Consensus
import Orchestration

package enum NodeRemoval {
  /// Removes a node and its tasks, so that they are planned again elsewhere. Completed jobs are kept, so that they do
  /// not run again. The node's keys are recorded as removed.
  package static func removeNode(_ node: ClusterNode, in transaction: inout StoreTransaction) throws {
    // Beyond this budget, which holds thousands of tasks, completed jobs are removed too and will run again.
    var budget = TransactionBudget(bytes: maximumCommandSize / 2)
    for var task in transaction.view.tasks(onNode: node.id) {
      if task.isDone, budget.take(task) {
        task.nodeID = nil
        try transaction.put(task)
      } else if isOutnumbered(task, in: transaction.view), budget.take(task) {
        task.desiredState = .shutdown
        task.status.state = .orphaned
        task.status.message = "node \(node.id) was removed"
        try transaction.put(task)
      } else {
        try transaction.remove(task)
      }
    }
    try transaction.remove(node)
    guard var cluster = transaction.view.cluster, !node.keys.isEmpty else { return }
    cluster.remember(removed: node.keys)
    try transaction.put(cluster)
  }

  /// Whether a scale-down still has to remove a higher slot than this task's slot. The planner knows a slot only by its
  /// tasks, so if this task were removed, the planner would keep the higher slot and its data instead.
  private static func isOutnumbered(_ task: ClusterTask, in view: StoreView) -> Bool {
    guard task.desiredState != .remove, task.run == nil,
      let replicas = view.service(task.serviceID)?.spec.mode.replicas,
      task.slot <= replicas
    else { return false }
    return Set(view.tasks(ofService: task.serviceID).filter { $0.desiredState != .remove }.map(\.slot)).count > replicas
  }
}

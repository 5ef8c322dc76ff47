package import ClusterModel
package import ClusterStore
import Consensus
import Orchestration

package enum NodeRemoval {
  /// Removes a node and its tasks, which are then rescheduled elsewhere. The tasks of completed jobs are kept, so that
  /// the jobs do not run again. The node's keys are recorded as removed.
  package static func removeNode(_ node: ClusterNode, in transaction: inout StoreTransaction) throws {
    // The budget allows keeping thousands of tasks. Any further completed jobs are removed, and so will run again.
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

  /// Whether the task's slot should survive a pending scale-down. The planner sees a slot only while it has a task. If
  /// this task were deleted, the planner would keep a higher slot and its data instead of this slot.
  private static func isOutnumbered(_ task: ClusterTask, in view: StoreView) -> Bool {
    guard task.desiredState != .remove, task.run == nil,
      let replicas = view.service(task.serviceID)?.spec.mode.replicas,
      task.slot <= replicas
    else { return false }
    return Set(view.tasks(ofService: task.serviceID).filter { $0.desiredState != .remove }.map(\.slot)).count > replicas
  }
}

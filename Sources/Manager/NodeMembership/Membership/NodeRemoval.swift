package import ClusterModel
package import ClusterStore
import Consensus
import Orchestration

package enum NodeRemoval {
  /// Removes a node with everything that is on it, so that whoever planned it plans it elsewhere, but for jobs that are
  /// done; and remembers its keys as those of a node that was removed.
  package static func removeNode(_ node: ClusterNode, in transaction: inout StoreTransaction) throws {
    // With more of them than a change may have, which are thousands, the rest goes, too, and is done again.
    var budget = TransactionBudget(bytes: maximumCommandSize / 2)
    for var task in transaction.view.tasks(onNode: node.id) {
      if task.isDone, budget.take(task) {
        task.nodeID = nil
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
}

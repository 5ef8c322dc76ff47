import ClusterModel
import ClusterStore
import ManagerCore

extension StoreView {
  func tally(of service: ClusterService) -> (running: Int, desired: Int) {
    let wanted = wantedTasks(of: service)
    let desired: Int =
      switch service.spec.mode {
      case _ where service.deleting || service.spec.schedule != nil: 0
      case .replicated(let replicas): replicas
      case .global: Set(wanted.map(\.nodeID)).count
      }
    // Count each slot once. While a node drains, a slot's old task may run at the same time as its replacement.
    let running = wanted.filter { $0.status.isServing && $0.nodeID.flatMap(node)?.state != .down }
    return (Set(running.map { Place(slot: $0.slot, node: $0.slot == 0 ? $0.nodeID : nil) }).count, desired)
  }

  /// The runs of a job that have not ended.
  func openJobRuns(of service: ClusterService) -> [ClusterTask] {
    runs(ofService: service.id).filter { $0.run?.isJob == true && $0.isMeantToRun && !$0.status.state.isTerminal }
  }

  /// Whether the task may still run, because its node went down before it had ended.
  func isStateUnknown(_ task: ClusterTask) -> Bool { isOnDownNode(task) && !task.status.state.isTerminal }

  /// Counts the tasks at the service's current revision. After a rollout, a task must have passed the `monitor` period.
  func updated(of service: ClusterService) -> Int {
    let wanted = wantedTasks(of: service).filter { $0.revision == service.revision }
    return wanted.count { service.rollout == nil || $0.provenAt != nil }
  }
}

private struct Place: Hashable {
  var slot: Int
  /// The node, for a global service's task, which has no slot number.
  var node: NodeID?
}

import ClusterModel
import ClusterStore
import Orchestration

/// Services stop before those that they start after, and start after them.
extension StoreView {
  func mayApplyControl(of service: ClusterService) -> Bool {
    if service.control.isStopped {
      let name = service.spec.name
      return !services.contains { $0.control.isStopped && $0.spec.startsAfter.contains(name) && isChanging($0) }
    }
    let used = tasks(ofService: service.id).filter { $0.desiredState == .running }.flatMap(\.volumeIDs)
    if used.contains(where: { volume($0)?.transfer != nil }) { return false }
    return service.spec.startsAfter.allSatisfy { name in
      guard let other = self.service(named: name), !other.deleting, !other.control.isStopped else { return true }
      if isChanging(other) { return false }
      guard service.appliedControl.isStopped else { return true }
      if service.spec.startsAfterCompletion.contains(name) { return hasCompleted(other) }
      return hasStarted(other) { service.spec.startsAfterStart.contains(name) ? $0.hasRun : $0.hasStarted }
    }
  }

  /// The tasks whose nodes have still to stop, start or restart them.
  func tasksBehindControl(of service: ClusterService) -> [ClusterTask] {
    tasksAndRuns(ofService: service.id).filter { $0.run == nil || !$0.isOneOff && $0.desiredState != .running }
      .filter { $0.isPlaced && !$0.status.follows(service.control) }
      .filter { $0.desiredState == .running || service.control.isStopped }
      .filter { $0.nodeID.flatMap(node).map { $0.description.featureLevel >= .commands } ?? false }
  }

  private func isChanging(_ service: ClusterService) -> Bool {
    tasksBehindControl(of: service).contains { $0.nodeID.flatMap(node)?.state == .ready }
  }
}

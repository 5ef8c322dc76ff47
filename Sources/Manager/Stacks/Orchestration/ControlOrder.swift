import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Orders stops and starts by dependency: a service stops before its dependencies, and starts after them.
enum ControlOrder {
  static func mayApplyControl(of service: ClusterService, in view: StoreView) -> Bool {
    if service.control.isStopped {
      let name = service.spec.name
      return !view.services.contains {
        $0.control.isStopped && $0.spec.startsAfter.contains(name) && isChanging($0, in: view)
      }
    }
    let used = view.wantedTasks(of: service).flatMap(\.volumeIDs)
    if used.contains(where: { view.volume($0)?.transfer != nil }) { return false }
    return service.spec.startsAfter.allSatisfy { name in
      guard let other = view.service(named: name), !other.deleting, !other.control.isStopped else { return true }
      if isChanging(other, in: view) { return false }
      if service.control.awaitsUpdates, other.rollout?.state == .running { return false }
      guard service.appliedControl.isStopped, !StartGate.skips(other, for: service, in: view) else { return true }
      if service.spec.startsAfterCompletion.contains(name) { return StartGate.hasCompleted(other, in: view) }
      return StartGate.hasStarted(other, in: view) {
        service.spec.startsAfterStart.contains(name) ? $0.hasRun : $0.hasStarted
      }
    }
  }

  /// The tasks whose nodes have not yet carried out the service's latest stop, start or restart request.
  static func tasksBehindControl(of service: ClusterService, in view: StoreView) -> [ClusterTask] {
    view.tasksAndRuns(ofService: service.id).filter { $0.run == nil || !$0.isOneOff && !$0.isMeantToRun }
      .filter { $0.isPlaced && !$0.status.follows(service.control) }
      .filter { $0.isMeantToRun || service.control.isStopped }
      .filter { $0.nodeID.flatMap(view.node) != nil }
  }

  private static func isChanging(_ service: ClusterService, in view: StoreView) -> Bool {
    tasksBehindControl(of: service, in: view).contains { $0.nodeID.flatMap(view.node)?.state == .ready }
  }
}

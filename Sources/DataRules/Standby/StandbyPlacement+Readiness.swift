package import ClusterModel
import ClusterStore
import Orchestration

extension StandbyPlacement {
  /// How long a task without a health check has to run before it counts as healthy.
  package static let startupTime = Duration.seconds(10)

  /// A service that writes to the data, and may still be creating it.
  package func startingWriter(now: Timestamp) -> String? {
    users.first { user in
      let service = user.service
      guard user.uses.contains(where: \.writes), service.dataSlots.contains(user.slot), service.spec.mode.replicas != 0,
        service.spec.schedule == nil, !service.appliedControl.isStopped, !service.isDormant
      else { return false }
      let tasks = view.tasks(ofService: service.id).filter {
        $0.slot == user.slot && $0.isMeantToRun && (user.slot > 0 || $0.nodeID == primary)
      }
      return !tasks.contains { $0.hasStartedUp(now: now) }
    }?.service.spec.name
  }
}

extension ClusterTask {
  /// One that has ended for good writes no more either.
  fileprivate func hasStartedUp(now: Timestamp) -> Bool {
    if status.state.isTerminal || status.isStopped { return true }
    guard status.state == .running else { return false }
    return status.health.map { $0.state == .healthy } ?? (now - meta.updatedAt >= StandbyPlacement.startupTime)
  }
}

package import ClusterModel
import ClusterStore
import Orchestration

/// The startup state of the services that write to a standby group's volumes.
enum WriterState: Comparable {
  case healthy
  /// No writer is starting, but not all have become healthy.
  case atRest
  /// The named service is starting, and may still be creating the data.
  case starting(String)
}

extension StandbyPlacement {
  package static let startupTime = WriterHealth.startupTime

  package func startingWriter(now: Timestamp) -> String? {
    if case .starting(let name) = writerState(now: now) { name } else { nil }
  }

  /// Whether the writers have started, and none keeps crashing. One crash is no reason to call the operator.
  package func doWritersSeemWell(now: Timestamp) -> Bool {
    writerState { $0.hasStartedUp(now: now) && ($0.crashes?.count ?? 0 < 2 || $0.hasRecovered(now: now)) } == .healthy
  }

  func haveWritersRecovered(now: Timestamp) -> Bool {
    writerState { $0.hasStartedUp(now: now) && $0.hasRecovered(now: now) } == .healthy
  }

  func writerState(now: Timestamp) -> WriterState { writerState { $0.hasStartedUp(now: now) } }

  private func writerState(isHealthy: (ClusterTask) -> Bool) -> WriterState {
    let states = users.compactMap { user -> WriterState? in
      let service = user.service
      guard user.uses.contains(where: \.writes), service.dataSlots.contains(user.slot), service.spec.schedule == nil
      else { return nil }
      if service.spec.mode.replicas == 0 || service.appliedControl.isStopped || service.isDormant { return .atRest }
      let tasks = view.tasks(ofService: service.id).filter {
        $0.slot == user.slot && $0.isMeantToRun && (user.slot > 0 || $0.nodeID == primary)
      }
      if tasks.contains(where: isHealthy) { return .healthy }
      let hasEnded = tasks.contains { $0.status.state.isTerminal || $0.status.isStopped }
      return hasEnded ? .atRest : .starting(service.spec.name)
    }
    return states.max() ?? .atRest
  }
}

extension ClusterTask {
  func hasStartedUp(now: Timestamp) -> Bool {
    guard status.state == .running else { return status.state == .complete }
    return status.health.map { $0.state == .healthy } ?? (now - meta.updatedAt >= StandbyPlacement.startupTime)
  }

  fileprivate func hasRecovered(now: Timestamp) -> Bool {
    status.state == .complete || now - ranFrom >= WriterHealth.recoveryTime
  }
}

import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration
import Stacks
import WarrenProto

extension Warren_V1_ServiceState {
  init(of service: ClusterService, in view: StoreView) {
    self.init()
    (level, text) = Self.ofChange(service, in: view) ?? Self.ofTasks(service, in: view)
  }

  private static func ofChange(_ service: ClusterService, in view: StoreView) -> (Level, String)? {
    if service.deleting { return (.idle, "deleting") }
    let isRollback = service.rollout?.kind == .rollback
    switch service.rollout?.state {
    case .paused: return (.bad, isRollback ? "rollback paused" : "update paused")
    case .staged: return (.warning, "awaits promotion")
    case .running: return (.busy, isRollback ? "rolling back" : "updating")
    default: break
    }
    if service.control.isStopped { return (.idle, service.waitsToStart ? "not started" : "stopped") }
    let blockers = StartGate.blockers(of: service, in: view)
    return blockers.isEmpty ? nil : (.busy, "starts after \(blockers.joined(separator: ", "))")
  }

  private static func ofTasks(_ service: ClusterService, in view: StoreView) -> (Level, String) {
    if service.spec.schedule != nil {
      if view.openJobRuns(of: service).contains(where: view.isOnDownNode) { return (.bad, "node down") }
      return service.scheduleState.nextRunAt == nil ? (.idle, "stopped") : (.good, "scheduled")
    }
    let (running, desired) = view.tally(of: service)
    if running >= desired { return desired > 0 ? (.good, "running") : (.idle, "stopped") }
    let tasks = view.wantedTasks(of: service)
    if !tasks.isEmpty, tasks.allSatisfy({ $0.status.state == .complete }) { return (.idle, "completed") }
    return tasks.contains(where: view.isOnDownNode) ? (.bad, "node down") : (.busy, "not ready")
  }
}

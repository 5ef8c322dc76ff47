import ClusterModel
import ClusterStore
import ManagerCore
import Stacks

extension StoreView {
  /// Whether all of the service's tasks are up with no failing check, and no other service waits for it to complete.
  func isServing(_ service: ClusterService) -> Bool {
    let tasks = wantedTasks(of: service)
    return !tasks.isEmpty && tasks.allSatisfy(\.isServing)
      && !services.contains { $0.spec.startsAfterCompletion.contains(service.spec.name) }
  }
}

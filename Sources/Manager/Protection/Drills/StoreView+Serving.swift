import ClusterModel
import ClusterStore
import ManagerCore
import Stacks

extension StoreView {
  /// Whether the service is a server whose tasks are all up, with no check failing.
  func isServing(_ service: ClusterService) -> Bool {
    let tasks = wantedTasks(of: service)
    return !tasks.isEmpty && tasks.allSatisfy(\.isServing)
      && !services.contains { $0.spec.startsAfterCompletion.contains(service.spec.name) }
  }
}

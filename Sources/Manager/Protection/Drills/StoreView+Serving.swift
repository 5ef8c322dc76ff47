import ClusterModel
import ClusterStore
import ManagerCore

extension StoreView {
  /// Whether the service is a server whose tasks are all up, with no check failing.
  func isServing(_ service: ClusterService) -> Bool {
    let tasks = wantedTasks(of: service)
    return !tasks.isEmpty && tasks.allSatisfy(\.isServing)
      && !services.contains { $0.spec.startsAfterCompletion.contains(service.spec.name) }
  }
}

extension ClusterTask {
  /// A failed check counts at once, because its retries may take minutes.
  var isServing: Bool { status.isUp && status.health?.output.isEmpty != false }
}

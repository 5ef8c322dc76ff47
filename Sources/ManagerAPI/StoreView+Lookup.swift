import ClusterModel
import ClusterStore
import ManagerCore

extension StoreView {
  /// - Parameter text: an id, a name in any case, or a `container_name`.
  func findService(_ text: String) throws(WarrenError) -> ClusterService {
    if text.isEmpty { throw WarrenError(.invalidArgument, "no service is named; the name is empty; give a service's name or id") }
    if let service = service(ServiceID(text)) ?? service(named: text) { return service }
    let named = services.filter { $0.spec.containerName == text }
    if named.count == 1 { return named[0] }
    if named.count > 1 {
      let names = named.map(\.spec.name).sorted().joined(separator: ", ")
      throw WarrenError(.invalidArgument, "\(text.quoted) is the container_name of \(names); name one of these")
    }
    throw WarrenError(.notFound, "service \(text.quoted) does not exist; no service has this name or id; see: warren service list")
  }

  /// - Parameter text: an id, or the beginning of one that no other task's id has.
  func findTask(_ text: String) throws(WarrenError) -> ClusterTask {
    if text.isEmpty { throw WarrenError(.invalidArgument, "no task is named; the id is empty; give a task's id") }
    if let task = task(TaskID(text)) { return task }
    let matches = tasks.filter { $0.id.rawValue.hasPrefix(text) }.sorted(on: \.id)
    if matches.count > 1 {
      let names = matches.prefix(3).map(\.id.rawValue).joined(separator: ", ") + (matches.count > 3 ? ", …" : "")
      throw WarrenError(.invalidArgument, "task \(text.quoted) is ambiguous; \(matches.count) tasks begin so (\(names)); give more of the id")
    }
    guard let task = matches.first else {
      throw WarrenError(.notFound, "task \(text.quoted) does not exist; no task's id begins so; see: warren task list")
    }
    return task
  }

  func tally(of service: ClusterService) -> (running: Int, desired: Int) {
    let wanted = wantedTasks(of: service)
    let desired: Int =
      switch service.spec.mode {
      case _ where service.deleting || service.spec.schedule != nil: 0
      case .replicated(let replicas): replicas
      case .global: Set(wanted.map(\.nodeID)).count
      }
    // A slot counts once: on a node that drains, the former task may run beside the one that takes its place.
    let running = wanted.filter { $0.status.isServing && $0.nodeID.flatMap(node)?.state != .down }
    return (Set(running.map { Place(slot: $0.slot, node: $0.slot == 0 ? $0.nodeID : nil) }).count, desired)
  }

  /// How many of its slots have come to the revision of the last rollout, or of the service when there was none.
  func updated(of service: ClusterService) -> Int {
    let wanted = wantedTasks(of: service).filter { $0.revision == service.revision }
    return wanted.count { service.rollout == nil || $0.provenAt != nil }
  }
}

private struct Place: Hashable {
  var slot: Int
  /// Of a global service's task.
  var node: NodeID?
}

package import ClusterModel
package import ClusterStore

extension StoreView {
  /// - Parameter text: an id, a name in any case, or a `container_name`.
  package func findService(_ text: String) throws(WarrenError) -> ClusterService {
    if text.isEmpty {
      throw WarrenError(.invalidArgument, "no service is named; the name is empty; give a service's name or id")
    }
    if let service = service(ServiceID(text)) ?? service(named: text) { return service }
    let named = services.filter { $0.spec.containerName == text }
    if named.count == 1 { return named[0] }
    if named.count > 1 {
      let names = named.map(\.spec.name).sorted().joined(separator: ", ")
      throw WarrenError(.invalidArgument, "\(text.quoted) is the container_name of \(names); name one of these")
    }
    throw WarrenError(missing: .service(text), "service \(text.quoted) does not exist", see: "warren service list")
  }

  /// - Parameter text: a task's ID, or a unique prefix of it.
  package func findTask(_ text: String) throws(WarrenError) -> ClusterTask {
    if text.isEmpty { throw WarrenError(.invalidArgument, "no task is named; the id is empty; give a task's id") }
    if let task = task(TaskID(text)) { return task }
    let matches = tasks.filter { $0.id.rawValue.hasPrefix(text) }.sorted(on: \.id)
    if matches.count > 1 {
      let names = matches.prefix(3).map(\.id.rawValue).joined(separator: ", ") + (matches.count > 3 ? ", …" : "")
      throw WarrenError(
        .invalidArgument,
        "task \(text.quoted) is ambiguous; \(matches.count) tasks match (\(names)); give more of the id")
    }
    guard let task = matches.first else {
      throw WarrenError(.notFound, "task \(text.quoted) does not exist; no id has this prefix; see: warren task list")
    }
    return task
  }
}

import ClusterModel

// All tasks of a revision run the same image, wherever its tag points later.
extension ServicePlanner {
  /// Pins each revision to the digest that the first of its tasks has reported.
  mutating func pinImages() {
    let resolved = tasks.values.filter { !$0.status.imageDigest.isEmpty && service.imageDigests[$0.revision] == nil }
    for task in resolved.sorted(by: { Self.isNewer($1, $0) })
    where service.imageDigests[task.revision] == nil && service.template(of: task.revision) == task.spec {
      service.imageDigests[task.revision] = task.status.imageDigest
    }
  }

  /// The first tasks of a revision resolve its tag independently, and may disagree.
  func runsAnotherImage(_ task: ClusterTask) -> Bool {
    guard let pinned = service.imageDigests[task.revision], !task.status.state.isTerminal else { return false }
    return !task.status.imageDigest.isEmpty && task.status.imageDigest != pinned
  }

  /// Empty when there is no earlier revision.
  var rollbackImage: String {
    guard let previous = service.rollout?.from else { return "" }
    return service.template(of: previous)?.container.image(pinnedTo: service.imageDigests[previous] ?? "") ?? ""
  }
}

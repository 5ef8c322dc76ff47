import ClusterModel

// All tasks of a revision run the same image, even if its tag is moved later.
extension ServicePlanner {
  /// Pins each revision to the digest that the first of its tasks has reported.
  mutating func pinImages() {
    let resolved = tasks.values.filter { !$0.status.imageDigest.isEmpty && service.imageDigests[$0.revision] == nil }
    // Never pin a digest that awaits the next deploy. An upgraded worker may report it for an image from an archive.
    let pending = service.pulledDigest
    for task in resolved.sorted(by: { Self.isNewer($1, $0) }).filter({ $0.status.imageDigest != pending })
    where service.imageDigests[task.revision] == nil && service.template(of: task.revision) == task.spec {
      service.imageDigests[task.revision] = task.status.imageDigest
    }
  }

  /// Whether the task's image digest differs from the digest that its revision is pinned to. This can happen because
  /// the first tasks of a revision each resolve the tag themselves. Always false for an image loaded from an archive:
  /// its digest may differ between nodes and architectures, so replacing the task would not help.
  func runsAnotherImage(_ task: ClusterTask) -> Bool {
    guard let pinned = service.imageDigests[task.revision], !task.status.state.isTerminal else { return false }
    return !task.status.imageDigest.isEmpty && !task.status.isImageLoaded && task.status.imageDigest != pinned
  }

  /// The image that a rollback would need. Empty if there is no earlier revision.
  var rollbackImage: String {
    guard let previous = service.rollout?.from else { return "" }
    return service.template(of: previous)?.container.image(pinnedTo: service.imageDigests[previous] ?? "") ?? ""
  }
}

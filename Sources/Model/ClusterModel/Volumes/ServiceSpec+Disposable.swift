extension ServiceSpec {
  /// Whether the record is an anonymous volume that this service has declared a cache.
  package func disposes(of record: ClusterVolume) -> Bool {
    isDisposable && record.owner?.serviceName.lowercased() == name.lowercased()
  }

  /// Whether the service mounts a disposable volume at `target`, provided that it mounts anything there.
  package func isDisposable(at target: String) -> Bool {
    isDisposable && task.container.mount(at: target)?.isAnonymousVolume != false
  }

  func validateDisposable() throws(WarrenError) {
    let saved = backups.filter { $0.value.method != .off }.keys.filter(isDisposable(at:))
    let copied = standbys.keys.filter(isDisposable(at:))
    guard let target = saved.min() ?? copied.min() else { return }
    throw .invalid(
      "\(name) cannot be disposable",
      "\(target == Self.everyTarget ? "it" : "its anonymous volume at \(target)") asks for a "
        + (saved.isEmpty ? "standby" : "backup"),
      "leave one of the two keys out, or keep that data in a named volume and set the key there")
  }
}

extension ClusterTask {
  /// The task without the volumes that its service has declared a cache. Use it to ask what keeps the task on its node.
  /// - Parameter service: the service's present spec. The declaration is not in the template, so it replaces no task.
  package func withoutDisposableVolumes(of service: ServiceSpec?) -> ClusterTask {
    guard service?.isDisposable == true else { return self }
    var task = self
    task.volumes.removeAll(where: \.isAnonymous)
    task.status.anonymousVolumes = []
    task.spec.container.mounts.removeAll(where: \.isAnonymousVolume)
    return task
  }
}

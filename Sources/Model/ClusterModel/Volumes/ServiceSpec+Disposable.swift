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

import ClusterModel

extension Deploy.Service {
  /// Stops mounting a host path directly if its files changed since `earlier`, so that tasks get that deploy's copy.
  mutating func dropLivePaths(changedFrom earlier: StackDeploy, to current: StackDeploy?) -> [Finding] {
    let changed = spec.task.container.options.livePaths.filter {
      earlier.copy(of: $0, in: spec.name) != current?.copy(of: $0, in: spec.name)
    }
    spec.task.container.options.livePaths.removeAll(where: changed.contains)
    return changed.map { path in
      let text = "\(spec.name) gets that deploy's copy of \(path.source); later edits need another deploy"
      return Finding(.kept, ObjectName(.service, spec.name), text: text)
    }
  }
}

extension StackDeploy {
  /// The ids of the config values that hold this deploy's copy of the path. The specs give only the configs' names.
  fileprivate func copy(of path: LivePath, in service: String) -> Set<SecretValue.ID> {
    let configs = services.first { $0.name == service }?.task.container.configs ?? []
    let names = Set(configs.filter { $0.target.isWithin(path.target) }.map(\.name))
    return Set(secrets.filter { $0.kind == .config && names.contains($0.name) }.map(\.currentValue))
  }
}

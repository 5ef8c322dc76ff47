import ClusterModel
import ClusterStore
import DataRules

extension Deploy.Service {
  /// For a rollback. Where the current deploy sent other files, the original no longer has the earlier ones, so every
  /// node mounts the earlier copy.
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

  /// Turns the mounts of an earlier deploy back into relative paths, where those are other directories by now.
  mutating func followReplacedPaths(ofStack stack: String, in view: StoreView) {
    let constraints = spec.task.placement.constraints
    let former = view.volumes.filter { record in
      // 0.3.0 stored an empty label for a directory of 0.2.0.
      record.labels[RelativePaths.formerLabel]?.isEmpty == false && record.kind == .absolutePath
        && record.lastUsers.contains { $0.stack == stack }
        && constraints.contains(RelativePaths.constraint + (record.nodeID?.rawValue ?? ""))
    }
    for mount in spec.task.container.mounts {
      guard let path = mount.dataPath,
        let record = former.filter({ path.isWithin($0.path) }).max(by: { $0.path < $1.path }),
        let relative = record.labels[RelativePaths.formerLabel], let node = record.nodeID,
        view.volumes.contains(where: { $0.origin == .init(project: stack, path: relative) })
      else { continue }
      let origin = ClusterVolume.Origin(project: stack, path: relative + path.dropFirst(record.path.count))
      relativeMounts.append(RelativeMount(target: mount.target, origin: origin))
      let isStillHeld = spec.task.container.mounts.compactMap(\.dataPath).contains { other in
        view.volumes.contains { $0.kind == .relativePath && $0.nodeID == node && other.isWithin($0.path) }
      }
      if !isStillHeld { spec.task.placement.constraints.removeAll { $0 == RelativePaths.constraint + node.rawValue } }
    }
  }
}

extension StackDeploy {
  /// The values of the files that it sent. Its specs name configs without their versions.
  fileprivate func copy(of path: LivePath, in service: String) -> Set<SecretValue.ID> {
    let configs = services.first { $0.name == service }?.task.container.configs ?? []
    let names = Set(configs.filter { $0.target.isWithin(path.target) }.map(\.name))
    return Set(secrets.filter { $0.kind == .config && names.contains($0.name) }.map(\.currentValue))
  }
}

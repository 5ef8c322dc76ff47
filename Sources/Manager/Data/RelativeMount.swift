package import ClusterModel
import ClusterStore

/// A bind mount whose source is a path on the client's machine.
struct RelativeMount: Sendable {
  let target: String
  let origin: ClusterVolume.Origin
  var isFile = false
  var hasContent = false
  /// The client's path takes the place of the directory that the record names.
  var usesLocal = false
}

/// What a relative mount has become.
package struct ResolvedPath: Sendable {
  package let service: String
  package let target: String
  package let record: VolumeID
  /// Empty for all of the record's directory.
  package let subpath: String
}

extension Deploy.Service {
  /// Turns the mounts of an earlier deploy back into relative paths, where those are other directories by now.
  mutating func followReplacedPaths(ofStack stack: String, in view: StoreView) {
    let constraints = spec.task.placement.constraints
    let former = view.volumes.filter { record in
      record.labels[RelativePaths.formerLabel] != nil && record.kind == .absolutePath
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

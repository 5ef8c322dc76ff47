import ClusterModel

/// The paths in a volume that no container can see, because every container mounts something else over them.
struct HiddenPaths {
  /// One mount of the volume. Paths are relative to the volume's root, with a leading slash; the root itself is empty.
  private struct View {
    let top: String
    let covered: [String]
    let isReadOnly: Bool
  }

  /// All hidden paths, each with a leading slash.
  let all: Set<String>
  /// The hidden paths inside a read-only mount. They must exist, since the runtime cannot create a mount point there.
  let readOnly: Set<String>

  init(of volume: String, in containers: [ContainerSpec]) {
    let views = containers.flatMap { container in
      let targets = (container.mounts.map(\.target) + (container.secrets + container.configs).map(\.target))
        .filter { $0.hasPrefix("/") }.map(\.normalisedPath)
      return container.mounts.filter { $0.kind == .volume && $0.source == volume }.map { mount in
        let top = mount.subpath.isEmpty ? "" : "/\(mount.subpath)"
        let target = mount.target.normalisedPath
        let covered = targets.filter { $0.hasPrefix(target + "/") }.map { top + String($0.dropFirst(target.count)) }
        return View(top: top, covered: covered, isReadOnly: mount.readOnly)
      }
    }
    all = Set(views.flatMap(\.covered)).filter { path in
      views.allSatisfy { !path.overlaps(path: $0.top) || $0.covered.contains(where: path.isWithin) }
    }
    readOnly = all.intersection(views.filter(\.isReadOnly).flatMap(\.covered))
  }
}

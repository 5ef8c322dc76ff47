// Helpers that compare paths and decide which bind mounts hold data. They do not resolve symbolic links, because only
// the node can read those.

extension String {
  /// Whether this path is the directory, or below it. Both must be normalised.
  package func isWithin(_ directory: String) -> Bool {
    guard utf8.starts(with: directory.utf8) else { return false }
    return directory == "/" || utf8.dropFirst(directory.utf8.count).first.map { $0 == UInt8(ascii: "/") } ?? true
  }

  package func overlaps(path other: String) -> Bool { isWithin(other) || other.isWithin(self) }
}

extension Mount {
  /// Every node has its own version of these paths, so mounting them does not tie a task to a node.
  private static let systemTrees = ["/run", "/var/run", "/dev", "/sys", "/proc", "/lib/modules", "/usr/share/zoneinfo"]
  private static let systemPaths = ["/", "/tmp", "/etc/localtime", "/etc/timezone", "/etc/machine-id"]

  /// The normalised source of a bind mount that may hold data; nil for any other mount.
  package var dataPath: String? {
    guard kind == .bind else { return nil }
    let path = source.normalisedPath
    let isSystem = Self.systemPaths.contains(path) || Self.systemTrees.contains(where: path.isWithin)
    return isSystem || path.hasSuffix(".sock") ? nil : path
  }
}

extension TaskSpec {
  /// The host paths to which the template writes data.
  package var writtenPaths: [String] { writableBinds.compactMap(\.dataPath) }
  /// The host paths that must exist before the task starts, because its mounts do not create them.
  package var requiredPaths: [String] { container.mounts.filter { !$0.createsSource }.compactMap(\.dataPath) }
}

extension ClusterVolume {
  package var isPath: Bool { !path.isEmpty }

  /// The host directory that the user manages instead of Warren: the record's path, or the device of a volume with
  /// `o=bind`. Nil for any other volume.
  package var hostPath: String? { isPath ? path : options.boundPath }

  /// A new record of an absolute path.
  package init(id: VolumeID, path: String, on node: NodeID) {
    self.init(id: id, name: path)
    self.path = path
    nodeID = node
    keys = [:]
  }
}

extension ClusterVolume.Origin {
  /// The name of the volume record or config for this relative path, such as `shop_nginx.conf-1a2b3c4d`. The name does
  /// not depend on where the project is checked out. The suffix is an FNV-1a hash of the path.
  package var name: String {
    let last = path.split(separator: "/").last.map(String.init) ?? ""
    let base = last.drop { $0 == "." }.filter { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
      .prefix(40)
    let digits = Hexadecimal.text(path.stableHash)
    return "\(project.isEmpty ? "path" : project)_\(base.isEmpty ? "dir" : base)-\(digits)"
  }
}

extension ClusterVolume {
  /// The label on a volume that a failover created from a host path. Its value is the former `NODE:PATH`.
  package static let promotedLabel = "io.warren.path.promoted"

  /// The path on `node` that held this data before a failover, if any.
  package func formerPath(on node: NodeID) -> String? {
    labels[Self.promotedLabel].flatMap { $0.hasPrefix("\(node):/") ? String($0.dropFirst("\(node):".count)) : nil }
  }
}

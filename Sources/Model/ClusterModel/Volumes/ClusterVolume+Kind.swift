extension ClusterVolume {
  /// The kinds of docs/design/data.md.
  package enum Kind: Sendable {
    case named
    case anonymous
    /// A volume whose options name something to mount.
    case mount
    case absolutePath
    /// A relative path that is the user's directory on a node.
    case relativePath
    /// A relative path whose files are in a volume.
    case relativeCopy
    /// What a failover left on the former node.
    case superseded
  }

  package var kind: Kind {
    if superseded != nil { return .superseded }
    if isPath { return origin == nil ? .absolutePath : .relativePath }
    if !options.isEmpty { return .mount }
    if owner != nil { return .anonymous }
    return origin == nil ? .named : .relativeCopy
  }

  /// Other data has taken its place, or it is about to be deleted.
  package var isRetired: Bool { kind == .superseded || disposal != nil || owner?.isCurrent == false }

  /// The method of its policy, or the default for its kind.
  package var backupMethod: BackupPolicy.Method {
    if kind == .mount, hostPath == nil { return .off }
    return (backup ?? inheritedBackup)?.method ?? (kind == .absolutePath || kind == .superseded ? .off : .copy)
  }

  /// Whether its files are part of the other's directory.
  package func isInside(_ other: ClusterVolume) -> Bool {
    guard nodeID == other.nodeID, let inner = hostPath, let outer = other.hostPath else { return false }
    return inner.isWithin(outer)
  }
}

extension ClusterVolume {
  /// How another project's relative path relates to this record: it is the same directory on the client's node, or
  /// it is written `../PROJECT/PATH`.
  /// - Returns: both paths in one spelling, if one contains the other.
  package func overlap(with use: Origin, source: String, on node: NodeID?) -> (record: String, mount: String)? {
    guard let origin, origin.project != use.project, use.path.hasPrefix("..") || use.path.hasPrefix("~") else {
      return nil
    }
    if isPath, nodeID == node, path.overlaps(path: source) { return (path, source) }
    guard origin.path.isWithin("."), !name.contains("@") else { return nil }
    let sibling = "../\(origin.project)\(origin.path.dropFirst())"
    return sibling.overlaps(path: use.path) ? (sibling, use.path) : nil
  }
}

extension ClusterVolume {
  /// The kinds of data record that docs/design/data.md describes.
  package enum Kind: Sendable {
    case named
    case anonymous
    /// A volume whose driver options name a device, share or directory to mount.
    case mount
    case absolutePath
    /// A relative path in a Compose file, mounted in place from the user's own directory on a node.
    case relativePath
    /// A relative path in a Compose file, whose files have been copied into a volume.
    case relativeCopy
    /// The data that a failover left behind on the former primary.
    case superseded
  }

  package var kind: Kind {
    if superseded != nil { return .superseded }
    if isPath { return origin == nil ? .absolutePath : .relativePath }
    if !options.isEmpty { return .mount }
    if owner != nil { return .anonymous }
    return origin == nil ? .named : .relativeCopy
  }

  /// Whether other data has replaced this volume, or the volume is about to be deleted.
  package var isRetired: Bool { kind == .superseded || disposal != nil || owner?.isCurrent == false }

  /// Whether the files are on a share or a device, so that a node has to mount the volume to reach them.
  package var needsMount: Bool { kind == .mount && hostPath == nil }

  /// Whether the data is backed up only because a service writes to it. Such data may be a media library, or belong to
  /// the host, so its backup has a size limit, and replaces existing files only if the user names it.
  package var hasImplicitBackup: Bool { (kind == .absolutePath || needsMount) && (backup ?? inheritedBackup) == nil }

  /// The method by which the data is saved and restored along with its service's other data.
  package var backupMethod: BackupPolicy.Method {
    if needsMount { return .off }
    return (backup ?? inheritedBackup)?.method ?? (kind == .absolutePath || kind == .superseded ? .off : .copy)
  }

  /// Whether both records are on the same node, and this record's host path equals or is below the path of `other`.
  package func isInside(_ other: ClusterVolume) -> Bool {
    guard nodeID == other.nodeID, let inner = hostPath, let outer = other.hostPath else { return false }
    return inner.isWithin(outer)
  }
}

extension ClusterVolume {
  /// Checks whether another Compose project's mount overlaps this record's directory. Only a mount that points outside
  /// its own project (`..` or `~`) can overlap. If the record is a host directory on `node`, the host paths are
  /// compared. Failing that, the mount is compared with `../PROJECT/PATH`, the path by which a sibling project would
  /// refer to the record's directory.
  /// - Returns: the two overlapping paths, both absolute or both relative, or nil if neither contains the other.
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

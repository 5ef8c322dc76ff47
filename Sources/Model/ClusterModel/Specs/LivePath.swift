/// A read-only bind mount that works on every node. The node that has the host path mounts it directly, so tasks there
/// see later edits. Other nodes mount a copy that is distributed as configs. It does not affect placement.
package struct LivePath: Hashable, Sendable {
  package var nodeID: NodeID
  package var source: String
  package var target: String
  /// The container paths of the configs and tmpfs mounts that replace the bind mount on other nodes.
  package var copyTargets: [String]
  /// The inode of `source`, if that is a directory. If the user replaces the directory, the bind mount still shows the
  /// old one. The new inode then changes the spec, so the tasks are recreated.
  package var inode: UInt64 = 0

  package init(nodeID: NodeID, source: String, target: String, copyTargets: [String]) {
    self.nodeID = nodeID
    self.source = source
    self.target = target
    self.copyTargets = copyTargets
  }

  package func replacingCopy(in mounts: [Mount]) -> [Mount] {
    let original = Mount(kind: .bind, source: source, target: target, readOnly: true)
    return mounts.filter { !copyTargets.contains($0.target) } + [original]
  }

  /// The host paths that must exist before mounting: `source`, and the mount point of each mount nested directly in it.
  /// The runtime cannot create mount points inside a read-only mount.
  /// - Parameter targets: the targets of all of the container's mounts.
  package func requiredPaths(among targets: [String]) -> [String] {
    let inner = targets.filter { $0.hasPrefix(target + "/") && !copyTargets.contains($0) }
    let outermost = inner.filter { path in !inner.contains { path.hasPrefix($0 + "/") } }
    return [source] + outermost.map { source + $0.dropFirst(target.count) }
  }
}

extension ContainerSpec {
  /// The read-only paths that this node mounts directly from its own disk. A path is omitted if `service update` has
  /// removed or replaced any of the mounts in its `copyTargets`.
  package func livePaths(on node: NodeID?) -> [LivePath] {
    let copies = Set(configs.map(\.target) + mounts.filter { $0.kind == .tmpfs && $0.readOnly }.map(\.target))
    return options.livePaths.filter { $0.nodeID == node && copies.isSuperset(of: $0.copyTargets) }
  }
}

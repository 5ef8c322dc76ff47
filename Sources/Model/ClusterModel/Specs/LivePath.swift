/// A read-only host path whose contents are copied to other nodes as configs. The node that has the original path
/// mounts it instead of the copy, so tasks on that node see later edits. A live path does not affect placement.
package struct LivePath: Hashable, Sendable {
  package var nodeID: NodeID
  package var source: String
  package var target: String
  /// The targets of the configs and tmpfs mounts that make up the copy.
  package var copyTargets: [String]
  /// The inode of `source`, if that is a directory. A bind mount keeps showing the old directory after it is replaced.
  /// Recording the inode makes a replacement change the spec, so that the tasks are recreated.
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

  /// The paths that must exist on the node: the source, and a mount point for each mount directly inside it, because
  /// mount points cannot be created in a read-only mount.
  /// - Parameter targets: the targets of all of the container's mounts.
  package func requiredPaths(among targets: [String]) -> [String] {
    let inner = targets.filter { $0.hasPrefix(target + "/") && !copyTargets.contains($0) }
    let outermost = inner.filter { path in !inner.contains { path.hasPrefix($0 + "/") } }
    return [source] + outermost.map { source + $0.dropFirst(target.count) }
  }
}

extension ContainerSpec {
  /// The live paths whose original is on this node. A path is left out if `service update` has removed or replaced part
  /// of its copy.
  package func livePaths(on node: NodeID?) -> [LivePath] {
    let copies = Set(configs.map(\.target) + mounts.filter { $0.kind == .tmpfs && $0.readOnly }.map(\.target))
    return options.livePaths.filter { $0.nodeID == node && copies.isSuperset(of: $0.copyTargets) }
  }
}

/// The original of a read-only path that travels as configs. Its node mounts it instead of that copy, so tasks there
/// see later edits. It holds no task to that node.
package struct LivePath: Hashable, Sendable {
  package var nodeID: NodeID
  package var source: String
  package var target: String
  /// The targets of the configs and tmpfs mounts that make up the copy.
  package var copyTargets: [String]
  /// Of a directory. A mount keeps showing a directory that was replaced, so a new one has to change the spec.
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

  /// What must exist on the node: the source, and a mount point for each mount directly inside it, since none can be
  /// created in a read-only mount.
  /// - Parameter targets: of all of the container's mounts.
  package func requiredPaths(among targets: [String]) -> [String] {
    let inner = targets.filter { $0.hasPrefix(target + "/") && !copyTargets.contains($0) }
    let outermost = inner.filter { path in !inner.contains { path.hasPrefix($0 + "/") } }
    return [source] + outermost.map { source + $0.dropFirst(target.count) }
  }
}

extension ContainerSpec {
  /// Leaves out a path whose copy `service update` has removed or replaced.
  package func livePaths(on node: NodeID?) -> [LivePath] {
    let copies = Set(configs.map(\.target) + mounts.filter { $0.kind == .tmpfs && $0.readOnly }.map(\.target))
    return options.livePaths.filter { $0.nodeID == node && copies.isSuperset(of: $0.copyTargets) }
  }
}

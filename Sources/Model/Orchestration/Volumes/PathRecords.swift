package import ClusterModel

/// An index of the records of host paths.
package struct PathRecords: Sendable {
  private var byPath: [String: [ClusterVolume]] = [:]

  package init(_ volumes: some Sequence<ClusterVolume>) {
    for volume in volumes where volume.isPath { byPath[volume.path, default: []].append(volume) }
  }

  /// The records of exactly this path, on any node.
  package subscript(path: String) -> [ClusterVolume] { (byPath[path] ?? []).sorted(by: Self.isBefore) }

  /// The records of this path, and of the paths above and below it.
  package func overlapping(_ path: String) -> [ClusterVolume] {
    byPath.filter { $0.key.overlaps(path: path) }.flatMap(\.value).sorted(by: Self.isBefore)
  }

  package func record(of path: String, on node: NodeID?) -> ClusterVolume? {
    self[path].first { $0.nodeID == node && $0.kind != .superseded }
  }

  /// The record of a shared path that the service uses from any node.
  package func spreadRecord(of path: String, for service: String) -> ClusterVolume? {
    byPath[path]?.first { $0.isSpread(for: service) }
  }

  /// The mount point above `path` on which the node is known to lack its shared file system now.
  package func bareMountPoint(above path: String, on node: NodeID) -> String? {
    let missing = byPath.values.joined().compactMap(\.shared).filter { $0.unavailable.contains(node) }
    return missing.compactMap { $0.mounts[node] }.filter { !$0.isLocal }.map(\.point).filter(path.isWithin).min()
  }

  /// The innermost relative Compose path that contains the host path `path`, on the node that `task` is constrained to.
  package func relativeRoot(of path: String, in task: TaskSpec) -> ClusterVolume? {
    guard task.placement.constraints.contains(where: { $0.hasPrefix(Placement.nodeConstraint) }) else { return nil }
    let parents = path.utf8.indices.filter { path.utf8[$0] == UInt8(ascii: "/") }.map { String(path[..<$0]) }
    let roots = Set(["/", path] + parents).flatMap { byPath[$0] ?? [] }.filter {
      path.isWithin($0.path) && $0.ownKey != nil && task.placement.names($0.nodeID)
    }
    return roots.max { ($0.path.count, $1.name) < ($1.path.count, $0.name) }
  }

  /// The user's own placement rules: the task's, without the constraints that a deploy has added for relative paths.
  package func ownPlacement(of task: TaskSpec) -> Placement {
    let roots = task.container.mounts.compactMap(\.dataPath).compactMap { relativeRoot(of: $0, in: task) }
    let added = roots.compactMap(\.nodeID).map { Placement.nodeConstraint + $0.rawValue }
    var placement = task.placement
    placement.constraints.removeAll(where: added.contains)
    return placement
  }

  /// The outermost relative Compose path that contains `record`, or `record` itself if there is none. Copying the
  /// returned directory also copies the data of `record`.
  package func outermost(_ record: ClusterVolume) -> ClusterVolume {
    guard record.isPath, record.kind != .superseded else { return record }
    let outer = byPath.values.joined().filter { $0.kind == .relativePath && record.isInside($0) }
    return outer.min { ($0.path.count, $0.id) < ($1.path.count, $1.id) } ?? record
  }

  mutating func set(_ record: ClusterVolume) {
    byPath[record.path] = (byPath[record.path] ?? []).filter { $0.id != record.id } + [record]
  }

  /// Orders by node, with relative paths first, so that they win over an absolute path for the same directory.
  private static func isBefore(_ left: ClusterVolume, _ right: ClusterVolume) -> Bool {
    let key = { (record: ClusterVolume) in (record.nodeID ?? "", record.origin == nil ? 1 : 0, record.name) }
    return key(left) < key(right)
  }
}

extension ClusterVolume {
  /// The limit of `lastUsers`, beyond which the oldest are dropped.
  private static let mostUsers = 128

  package func hasUser(_ service: String, slot: Int? = nil) -> Bool {
    lastUsers.contains { $0.is(service, slot: slot) }
  }

  package mutating func addUser(_ user: User) {
    if !lastUsers.contains(user) { lastUsers = (lastUsers + [user]).suffix(Self.mostUsers) }
  }

  /// - Parameter slot: nil removes the entries of all of the service's slots.
  package mutating func removeUser(_ service: String, slot: Int? = nil) {
    lastUsers.removeAll { $0.is(service, slot: slot) }
  }
}

extension ClusterVolume.User {
  package init(_ spec: ServiceSpec, slot: Int = 0) {
    self.init(service: spec.name, stack: spec.stack ?? "", slot: slot)
  }

  fileprivate func `is`(_ name: String, slot: Int?) -> Bool {
    (slot == nil || self.slot == slot) && service.lowercased() == name.lowercased()
  }
}

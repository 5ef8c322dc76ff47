package import ClusterModel

/// The records of paths on nodes, and which slots have a claim on them. A deploy makes the claims; the scheduler
/// follows them, and adds those of slots that it places freely.
package struct PathRecords {
  private var byPath: [String: [ClusterVolume]] = [:]

  package init(_ volumes: some Sequence<ClusterVolume>) {
    for volume in volumes where volume.isPath { byPath[volume.path, default: []].append(volume) }
  }

  /// Of exactly this path, on any node.
  package subscript(path: String) -> [ClusterVolume] { (byPath[path] ?? []).sorted(by: Self.isBefore) }

  /// Of this path, and of those above and below it.
  package func overlapping(_ path: String) -> [ClusterVolume] {
    byPath.filter { $0.key.overlaps(path: path) }.flatMap(\.value).sorted(by: Self.isBefore)
  }

  /// The records that a slot's mount of this path is meant to get. A slot that only reads may have several.
  package func claims(of service: String, slot: Int, on path: String) -> [ClusterVolume] {
    let records = self[path]
    let own = records.filter { $0.hasUser(service, slot: slot) }
    return own.isEmpty ? records.filter { $0.hasUser(service, slot: 0) } : own
  }

  /// The records that keep a slot on their node. A mount that does not create its source only prefers that node.
  package func anchors(of service: String, slot: Int, _ task: TaskSpec) -> [ClusterVolume] {
    task.container.mounts.filter(\.createsSource).compactMap(\.dataPath).compactMap { path in
      let claims = claims(of: service, slot: slot, on: path)
      return claims.count == 1 ? claims.first : nil
    }
  }

  /// The outermost relative path that contains this path, whose copy covers it; else the record itself.
  package func outermost(_ record: ClusterVolume) -> ClusterVolume {
    guard record.isPath, record.kind != .superseded else { return record }
    let outer = byPath.values.joined().filter { $0.kind == .relativePath && record.isInside($0) }
    return outer.min { ($0.path.count, $0.id) < ($1.path.count, $1.id) } ?? record
  }

  package mutating func set(_ record: ClusterVolume) {
    byPath[record.path] = (byPath[record.path] ?? []).filter { $0.id != record.id } + [record]
  }

  /// That of a relative path first, since an absolute one may name the same directory.
  private static func isBefore(_ left: ClusterVolume, _ right: ClusterVolume) -> Bool {
    let key = { (record: ClusterVolume) in (record.nodeID ?? "", record.origin == nil ? 1 : 0, record.name) }
    return key(left) < key(right)
  }
}

extension ClusterVolume {
  /// More are forgotten, the oldest first. A service's pins still keep those slots where they are.
  private static let mostUsers = 128

  package func hasUser(_ service: String, slot: Int? = nil) -> Bool {
    lastUsers.contains { $0.is(service, slot: slot) }
  }

  package mutating func addUser(_ user: User) {
    if !lastUsers.contains(user) { lastUsers = (lastUsers + [user]).suffix(Self.mostUsers) }
  }

  /// - Parameter slot: nil for all of its entries.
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

extension ServiceSpec {
  /// The stack, or the named project of `apply`, whose Compose file it is from.
  package var project: String? { stack ?? labels[Self.projectLabel] }

  /// The replicas of a Compose service share their paths, as under Compose, unless the file asks for several nodes.
  package var sharesPaths: Bool {
    let spreads =
      task.pin || task.placement.maxPerNode > 0 || !task.placement.spread.isEmpty
      || task.ports.contains { !$0.isMesh } || task.namedVolumes.contains { $0.source.contains("{") }
    return project != nil && !spreads && task.pinsSlots
  }
}

package import ClusterModel

/// An index of the records of host paths, and of the claims on them.
///
/// A claim is an entry in a record's `lastUsers`, and means that this slot gets this path on this node. A deploy makes
/// the claims. The scheduler follows them, and adds claims for the slots that it places freely.
package struct PathRecords {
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

  /// The records of this path that the slot has a claim on. A slot that only reads may have several.
  package func claims(of service: String, slot: Int, on path: String) -> [ClusterVolume] {
    let records = self[path]
    let own = records.filter { $0.hasUser(service, slot: slot) }
    return own.isEmpty ? records.filter { $0.hasUser(service, slot: 0) } : own
  }

  /// The records that pin a slot to their node. A mount that does not create its source is no anchor: it only prefers
  /// that node.
  package func anchors(of service: String, slot: Int, _ task: TaskSpec) -> [ClusterVolume] {
    task.container.mounts.filter(\.createsSource).compactMap(\.dataPath).compactMap { path in
      let claims = claims(of: service, slot: slot, on: path)
      return claims.count == 1 ? claims.first : nil
    }
  }

  /// The outermost relative path that contains this record, and whose copy therefore covers it. The record itself if
  /// there is none.
  package func outermost(_ record: ClusterVolume) -> ClusterVolume {
    guard record.isPath, record.kind != .superseded else { return record }
    let outer = byPath.values.joined().filter { $0.kind == .relativePath && record.isInside($0) }
    return outer.min { ($0.path.count, $0.id) < ($1.path.count, $1.id) } ?? record
  }

  package mutating func set(_ record: ClusterVolume) {
    byPath[record.path] = (byPath[record.path] ?? []).filter { $0.id != record.id } + [record]
  }

  /// On each node, a relative path's record sorts first, because an absolute path may name the same directory.
  private static func isBefore(_ left: ClusterVolume, _ right: ClusterVolume) -> Bool {
    let key = { (record: ClusterVolume) in (record.nodeID ?? "", record.origin == nil ? 1 : 0, record.name) }
    return key(left) < key(right)
  }
}

extension ClusterVolume {
  /// The limit of `lastUsers`, beyond which the oldest are dropped. A service's pins still keep those slots in place.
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

extension ServiceSpec {
  /// The stack, or the project name of `warren apply`, whose Compose file defines the service.
  package var project: String? { stack ?? labels[Self.projectLabel] }

  /// Whether all replicas use the same host paths on one node, as in Compose. They do unless the file has a setting
  /// that spreads them over several nodes.
  package var sharesPaths: Bool {
    let spreads =
      task.pin || task.placement.maxPerNode > 0 || !task.placement.spread.isEmpty
      || task.ports.contains { !$0.isMesh } || task.namedVolumes.contains { $0.source.contains("{") }
    return project != nil && !spreads && task.pinsSlots
  }
}

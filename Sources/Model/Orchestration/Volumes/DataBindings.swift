package import ClusterModel

/// Maps each volume name or path that users write (a `DataKey`) to the directory that holds the data.
///
/// Each mapping is stored inside the `ClusterVolume` record of its directory, so that mappings and records cannot
/// disagree. This type is only an index over those records. See docs/design/data.md.
package struct DataBindings: Sendable {
  package struct Entry {
    package let key: DataKey
    package let record: ClusterVolume
  }

  package private(set) var paths: PathRecords
  /// The nodes whose data the current command abandons. If a stack's directory for a path is on such a node, a service
  /// that mounts the path for the first time gets a new directory instead.
  package var abandoned: Set<NodeID> = []
  private var records: [VolumeID: ClusterVolume] = [:]
  private var entries: [DataKey: VolumeID] = [:]
  /// The records by lower-case name.
  private var names: [String: VolumeID] = [:]
  /// The anonymous volumes by the lower-case name of their service, and by slot.
  private var owned: [String: [Int: Set<VolumeID>]] = [:]
  package var nodes: NodeDirectory

  package init(_ stored: some Sequence<ClusterVolume>, nodes: some Sequence<ClusterNode>) {
    self.nodes = NodeDirectory(nodes)
    paths = PathRecords([])
    for record in stored { store(record) }
  }

  // MARK: Reading

  package subscript(key: DataKey) -> ClusterVolume? { entries[key].flatMap { records[$0] } }

  package func record(_ id: VolumeID) -> ClusterVolume? { records[id] }
  package func record(named name: String) -> ClusterVolume? { names[name.lowercased()].flatMap { records[$0] } }

  package func counter(of key: DataKey) -> Timestamp? { key.isAbsolutePath ? self[key]?.keys?[key] : self[key]?.usedAt }

  /// The timestamp to record when the key is used or rebound: `now`, raised if needed to exceed the key's last one.
  package func nextCounter(of key: DataKey, at now: Timestamp) -> Timestamp {
    counter(of: key).map { max(now, $0 + .nanoseconds(1)) } ?? now
  }

  /// The anonymous volumes of all of a service's slots, including those no longer bound to a key. Sorted by name.
  package func anonymousVolumes(ofService name: String) -> [ClusterVolume] {
    (owned[name.lowercased()] ?? [:]).values.joined().compactMap { records[$0] }.sorted(on: \.name)
  }

  /// The anonymous volumes of one slot, the most recently used first.
  func anonymousVolumes(of slot: DataSlot) -> [ClusterVolume] {
    let own = (owned[slot.service.lowercased()]?[slot.number] ?? []).compactMap { records[$0] }
    return own.sorted { ($1.usedAt ?? .epoch, $0.name) < ($0.usedAt ?? .epoch, $1.name) }
  }

  /// The key and directory that the slot uses when it writes to `path`. For a path from a relative Compose mount, the
  /// returned record may describe a parent directory.
  package func entry(of path: String, for slot: DataSlot) -> Entry? {
    if let root = paths.relativeRoot(of: path, in: slot.task), let key = root.ownKey {
      return Entry(key: key, record: root)
    }
    if paths.spreadRecord(of: path, for: slot.service) != nil { return nil }
    for key in slot.keys(of: path) where slot.number > 0 {
      guard let record = self[key], let node = record.nodeID else { continue }
      // If services of one stack are constrained to different nodes, each gets its own directory.
      let isApart =
        key.kind == .stackPath && !record.hasUser(slot.service)
        && (abandoned.contains(node) || !slot.task.placement.allows(node, nodes[node]))
      return isApart ? nil : Entry(key: key, record: record)
    }
    return nil
  }

  /// The key under which to record a path that the slot uses for the first time: the widest scope that is still free.
  package func firstKey(of path: String, for slot: DataSlot) -> DataKey {
    slot.keys(of: path).last { self[$0] == nil } ?? slot.ownKey(of: path)
  }

  /// The records that a slot's mount resolves to. A named volume that does not exist yet is returned with an empty id.
  /// Several records are possible only for a global service, or for a path that the slot only reads.
  package func records(of mount: Mount, for slot: DataSlot) -> [ClusterVolume] {
    if let path = mount.dataPath { return records(ofPath: path, for: slot) }
    guard let name = slot.volumeName(of: mount) else { return [] }
    let further = slot.number > 0 ? [] : nodes.nodes.keys.sorted().compactMap { record(named: "\(name)@\($0)") }
    let first = record(named: name) ?? ClusterVolume(id: "", name: name)
    // If a node has both `NAME` (moved there) and its own `NAME@NODE` volume, it mounts `NAME@NODE`.
    return (further.contains { $0.nodeID == first.nodeID } ? [] : [first]) + further
  }

  /// The host paths that keep the slot on their node, even if that node is lost. An absolute path that the mount does
  /// not create is assumed to exist on every node, so such a path counts only for a one-off command, or if it is on
  /// a shared file system: the slot then follows the record when that moves.
  package func anchors(of slot: DataSlot) -> [ClusterVolume] {
    slot.task.container.mounts.compactMap { mount in
      guard let path = mount.dataPath else { return nil }
      let root = paths.relativeRoot(of: path, in: slot.task)
      let found = records(of: mount, for: slot)
      guard mount.createsSource || slot.isOneOff || root != nil || found.first?.shared != nil else { return nil }
      guard let first = found.first else { return root }
      if first.isSpread(for: slot.service) { return nil }
      return found.allSatisfy { $0.nodeID == first.nodeID } ? first : nil
    }
  }

  private func records(ofPath path: String, for slot: DataSlot) -> [ClusterVolume] {
    if let spread = paths.spreadRecord(of: path, for: slot.service) { return [spread] }
    guard slot.number > 0, slot.task.writtenPaths.contains(path) else {
      let node = paths.relativeRoot(of: path, in: slot.task)?.nodeID
      return paths[path].filter { $0.hasUser(slot.service) && (node == nil || $0.nodeID == node) }
    }
    guard let record = entry(of: path, for: slot)?.record else { return [] }
    return [record.path == path ? record : paths.record(of: path, on: record.nodeID) ?? record]
  }

  // MARK: Changing

  /// Binds the key to the directory of `record`, or unbinds the key if `record` is nil. The previous directory stays on
  /// its node.
  /// - Returns: the records to store, in this order.
  package mutating func rebind(_ key: DataKey, to record: ClusterVolume?, counter: Timestamp?) -> [ClusterVolume] {
    var changed: [ClusterVolume] = []
    if var old = self[key], old.id != record?.id {
      old.remove(key)
      changed.append(old)
    }
    if var new = record {
      // Use the stored keys: the caller's copy of the record may predate a change to another key.
      new.keys = new.isPath ? records[new.id]?.keys ?? [:] : nil
      new.add(key, counter: counter)
      changed.append(new)
    }
    entries[key] = nil
    for record in changed { store(record) }
    return changed
  }

  /// Adds a record, or updates its fields other than its keys.
  mutating func store(_ record: ClusterVolume) {
    records[record.id] = record
    names[record.name.lowercased()] = record.id
    if record.isPath { paths.set(record) }
    if let owner = record.owner {
      owned[owner.serviceName.lowercased(), default: [:]][owner.slot, default: []].insert(record.id)
    }
    for key in (record.keys ?? [:]).keys { entries[key] = record.id }
    guard let key = record.ownKey else { return }
    // The client copies a relative path into a volume before the deploy switches to that volume. In between, the volume
    // and the host path have the same key, and the host path wins.
    let rank = { (record: ClusterVolume) in (record.isPath ? 0 : 1, record.name) }
    if key.kind == .relativePath, let other = self[key], rank(other) < rank(record) { return }
    entries[key] = record.id
  }
}

extension ClusterVolume {
  /// The key derived from the record's name, owner or origin. Nil for an absolute path, and for an anonymous volume
  /// that its slot no longer uses.
  package var ownKey: DataKey? {
    if let owner { return owner.isCurrent ? .anonymous(owner, on: nodeID) : nil }
    if let origin, !origin.path.isEmpty, isPath || !name.contains("@") { return .path(origin) }
    return isPath ? nil : .volume(name)
  }

  package var allKeys: [DataKey] { (ownKey.map { [$0] } ?? []) + (keys?.keys.sorted() ?? []) }

  fileprivate mutating func add(_ key: DataKey, counter: Timestamp?) {
    if key.isAbsolutePath {
      keys?[key] = counter ?? .epoch
      return
    }
    usedAt = counter ?? usedAt
    origin = key.origin ?? origin
    owner?.isSuperseded = false
    owner?.isRenewed = false
  }

  fileprivate mutating func remove(_ key: DataKey) {
    switch key.kind {
    case .volume: break
    case .anonymous: owner?.isSuperseded = true
    case .relativePath:
      origin = nil
      if isPath { name = path }
    case .stackPath, .slotPath:
      keys?[key] = nil
      lastUsers.removeAll { [keys, path] user in
        let own = DataKey.path(path, ofService: user.service, slot: max(user.slot, 1))
        return key.kind == .slotPath ? own == key : user.stack == key.scope && keys?[own] == nil
      }
    }
  }
}

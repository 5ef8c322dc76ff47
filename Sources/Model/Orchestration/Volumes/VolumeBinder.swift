package import ClusterModel

/// Resolves a task's mounts to directories on the node that the scheduler has chosen. A volume name or path that is
/// used for the first time is recorded in `DataBindings`.
package struct VolumeBinder {
  private struct Bound {
    var volume: ClusterVolume
    let target: String
    let pins: Bool
    /// The key under which the task mounts the data; nil for a path that it only reads.
    var key: DataKey?
    var isAnonymous = false
  }

  var dataGuard = DataGuard()
  /// The changed records that have to be stored together with each placed task.
  private(set) var changed: [TaskID: [ClusterVolume]] = [:]
  private var lockedPaths: [ClusterVolume] = []
  /// The volumes with data whose node is down or removed.
  private var unreachable: [ClusterVolume] = []
  private var nodes = NodeDirectory([])
  private var writers: DepartingWriters?
  private let makeWriters: () -> DepartingWriters
  private let newID: () -> VolumeID

  private var bindings: DataBindings { dataGuard.bindings }

  package init(_ transaction: some ReconcilerTransaction, newID: @escaping () -> VolumeID) {
    let nodes = transaction.nodeDirectory
    self.nodes = nodes
    dataGuard = DataGuard(transaction)
    lockedPaths = transaction.volumes.filter { DataGuard.lock($0) != nil && $0.hostPath != nil }.sorted(on: \.id)
    unreachable = transaction.volumes.filter { $0.hasData && $0.nodeID.map(nodes.isUp) == false }
    makeWriters = { DepartingWriters(transaction.tasks, nodes: nodes, service: transaction.service) }
    self.newID = newID
  }

  /// Creates a binder for a cluster without volumes.
  package init() {
    makeWriters = { DepartingWriters([], nodes: NodeDirectory([])) { _ in nil } }
    newID = { .random() }
  }

  /// Resolves the task's volumes and paths on `node`, and assigns `node` to any of them that have no node yet.
  /// - Returns: why the task cannot be placed on the node after all, or nil on success.
  mutating func bind(_ task: inout ClusterTask, to node: ClusterNode, now: Timestamp) -> String? {
    if let lock = lockOnPaths(of: task, on: node.id) { return lock }
    if let point = task.spec.createdPaths.compactMap({ bindings.paths.bareMountPoint(above: $0, on: node.id) }).min() {
      return "node \(node.id) does not have the file system of \(point) mounted"
    }
    let slot = dataGuard.slot(of: task)
    var bound: [Bound] = []
    for mount in task.spec.namedVolumes {
      let name = volumeName(for: mount, of: task, on: node)
      // A path record already has this name. Storing a second record with it would fail the whole scheduling pass.
      if bindings.record(named: name)?.isPath == true {
        return "volume \(name) is a path now; deploy its Compose file again"
      }
      var volume = bound.first { $0.volume.name == name }?.volume ?? volume(named: name, for: task)
      if let lock = DataGuard.lock(volume) { return lock }
      let isLocal = !volume.isSpread(for: task.serviceName)
      if isLocal {
        if let other = volume.nodeID, other != node.id { return "volume \(volume.name) is on node \(other)" }
        volume.nodeID = node.id
        if !task.isOneOff { volume.isOfGlobalService = task.slot == 0 }
      }
      let pins = slot.volumeName(of: mount) != nil && isLocal
      bound.append(Bound(volume: volume, target: mount.target, pins: pins, key: volume.ownKey))
    }
    var placed = task
    placed.nodeID = node.id
    // Note which nodes have not reported their data since the restore. Those nodes may hold the slot's anonymous
    // volumes, but the task does not wait for them, just as it would not wait for a lost node.
    placed.dataFindings = (dataGuard.recovery?.awaited.sorted().prefix(8) ?? []).map {
      let text = "node \($0) had not answered since the restore when this task was placed"
      return Finding(.dataMissing, ObjectName(.service, task.serviceName), on: $0, text: text)
    }
    if task.slot == 0, let note = bound.lazy.compactMap({ [self] in noteOfFormerName(of: node, $0) }).first {
      placed.volumeNote = note
    }
    bound += bindAnonymousVolumes(of: &placed)
    bound += bindPaths(of: &placed, in: slot, on: node.id)
    if let record = bound.map(\.volume).first(where: { $0.shared?.isUsable(on: node.id) == false }) {
      return "node \(node.id) does not have the file system of \(record.hostPath ?? record.name) mounted"
    }
    if bound.isEmpty, placed.spec.writableBinds.isEmpty {
      task.volumeNote = placed.volumeNote
      task.dataFindings = placed.dataFindings
      return nil
    }
    var trial = placed
    trial.volumes = bound.filter { !$0.volume.isPath }.map { VolumeBinding($0.volume, at: $0.target, pins: $0.pins) }
    let writers = writers ?? makeWriters()
    self.writers = writers
    if let (writer, message) = writers.obstacle(to: trial) {
      task.dataFindings += dataGuard.choices(ofSuccessorOf: writer)
      return message
    }
    for item in bound {
      var binding = use(item, for: task.id, in: slot, now: now)
      binding.followSharing(of: item.volume, service: task.serviceName, node: node.id)
      if binding.path.isEmpty { placed.volumes.append(binding) } else { placed.paths.append(binding) }
    }
    task = placed
    return nil
  }

  /// Records that the task uses the data, and returns the task's binding. Also advances the key's timestamp, so that
  /// after a restore this use counts as newer than every earlier use.
  private mutating func use(_ item: Bound, for task: TaskID, in slot: DataSlot, now: Timestamp) -> VolumeBinding {
    var record = item.volume.isPath ? bindings.record(item.volume.id) ?? item.volume : item.volume
    let counter = item.key.map { bindings.nextCounter(of: $0, at: now) } ?? now
    var user = slot.user
    if !record.isPath { user.slot = 0 }
    if !record.hasUser(slot.service, slot: 0) || user.slot == 0 { record.addUser(user) }
    record.bindings += 1
    let boundAt = max(counter, record.usedAt ?? counter)
    if !item.isAnonymous { record.usedAt = boundAt }
    dataGuard.bindings.store(record)
    changed[task, default: []].append(record)
    var binding = VolumeBinding(record, at: item.target, pins: item.pins)
    binding.boundAt = boundAt
    // Whether a binding is anonymous depends on the mount: a task may mount another slot's anonymous volume by name.
    binding.isAnonymous = item.isAnonymous
    guard let key = item.key else { return binding }
    user.slot = slot.number
    binding.note = KeyNote(key, counter: counter, user: user)
    // A global service mounts an absolute path separately on every node, so no single directory is recorded for it.
    guard record.isPath, slot.number > 0 || !key.isAbsolutePath else { return binding }
    let root = key.isAbsolutePath ? record : bindings[key] ?? record
    binding.note?.subpath = String(record.path.dropFirst(root.path.count + 1))
    changed[task, default: []] += dataGuard.bindings.rebind(key, to: root, counter: counter)
    return binding
  }

  /// A hint for the user if this machine may have rejoined under a new node name. A global service has one volume for
  /// each node name, so its task then starts with an empty volume. The hint says where the old data is.
  private func noteOfFormerName(of node: ClusterNode, _ new: Bound) -> String? {
    guard !new.volume.hasData, new.volume.options.isEmpty else { return nil }
    let base = new.volume.name.lowercased().prefix { $0 != "@" }
    let former = unreachable.filter { volume in
      guard volume.name.lowercased().prefix(while: { $0 != "@" }) == base, let id = volume.nodeID else { return false }
      return nodes[id].map { $0.state == .down && $0.description.hostname == node.description.hostname } ?? true
    }
    guard let old = former.max(by: { ($0.usedAt ?? .epoch, $0.name) < ($1.usedAt ?? .epoch, $1.name) }),
      let id = old.nodeID
    else { return nil }
    return "started with a new \(new.target); if this machine was node \(id), its data is kept in volume \(old.name); "
      + "to use that: warren volume adopt \(old.dataID) --name \(new.volume.name)"
  }

  private func bindAnonymousVolumes(of task: inout ClusterTask) -> [Bound] {
    var bound: [Bound] = []
    var left: ClusterVolume?
    if task.isOneOff {
      let own = dataGuard.anonymousVolumes(of: task).first {
        $0.owner.map { !task.spec.container.covers($0.target) } == true
      }
      guard let own, let path = own.owner?.target else { return [] }
      task.volumeNote = "has a new \(path); for that of \(task.serviceName), add --volume \(own.name):\(path)"
      return []
    }
    for var volume in dataGuard.anonymousVolumes(of: task) {
      guard let owner = volume.owner, !bound.contains(where: { $0.target == owner.target }) else { continue }
      if volume.nodeID == task.nodeID, !task.spec.container.covers(owner.target) {
        volume.owner?.serviceID = task.serviceID
        // The image may no longer declare this VOLUME, so the volume is marked as used only once the task reports that
        // it has mounted the volume.
        let key = DataKey.anonymous(owner, on: task.nodeID)
        bound.append(
          Bound(volume: volume, target: owner.target, pins: volume.standby != nil, key: key, isAnonymous: true))
      } else if owner.isCurrent, dataGuard.service(task.serviceID)?.spec.isDisposable != true {
        left = left ?? volume
        task.dataFindings.append(volume.finding(.dataLeftBehind, "\(volume.placeText) is left behind"))
      }
    }
    if let left, let path = left.owner?.target, let home = left.nodeID {
      task.volumeNote = "started without its earlier \(path), which is kept in volume \(left.name) on node \(home)"
    }
    return bound
  }

  /// Binds each writable path, creating its record if needed. A read-only path is bound only if it already has a record
  /// on this node.
  private func bindPaths(of task: inout ClusterTask, in slot: DataSlot, on node: NodeID) -> [Bound] {
    var bound: [Bound] = []
    for mount in task.spec.container.mounts {
      guard let path = mount.dataPath else { continue }
      let known = dataGuard.paths(of: mount, for: task, in: slot)
      if let spread = known.first, spread.isSpread(for: task.serviceName) {
        bound.append(Bound(volume: spread, target: mount.target, pins: false))
        continue
      }
      let local = known.first { $0.nodeID == node }
      // A path that only a one-off command mounts does not count as the service's data.
      let isExtra = task.isOneOff && dataGuard.service(task.serviceID)?.spec.task.writtenPaths.contains(path) != true
      if mount.readOnly || isExtra, local == nil { continue }
      let existing = (bound.map(\.volume) + known).first { $0.nodeID == node && $0.path == path }
      let record =
        existing ?? bindings.paths.record(of: path, on: node) ?? ClusterVolume(id: newID(), path: path, on: node)
      var key = bindings.entry(of: path, for: slot)?.key ?? bindings.firstKey(of: path, for: slot)
      if local == nil, task.slot > 0, let old = known.first, let home = old.nodeID {
        // Record the new directory for this slot only, so that the stack's other writers keep the old directory.
        key = slot.ownKey(of: path)
        task.volumeNote = "started without its earlier \(mount.target), which is kept in \(path) on node \(home)"
        task.dataFindings.append(old.finding(.dataLeftBehind, "\(old.placeText) is left behind"))
      }
      let pins = mount.createsSource && known.allSatisfy { $0.nodeID == node }
      bound.append(Bound(volume: record, target: mount.target, pins: pins, key: mount.readOnly ? nil : key))
    }
    return bound
  }

  private func volume(named name: String, for task: ClusterTask) -> ClusterVolume {
    if let volume = dataGuard.volume(named: name) { return volume }
    var volume = ClusterVolume(id: newID(), name: name)
    volume.labels[ServiceSpec.stackLabel] = dataGuard.service(task.serviceID)?.spec.labels[ServiceSpec.stackLabel]
    // A global service's `NAME@NODE` volume copies its options and origin from the volume `NAME`.
    if task.slot == 0, let mark = name.lastIndex(of: "@"), let first = dataGuard.volume(named: String(name[..<mark])) {
      volume.options = first.options
      volume.origin = first.origin
    }
    return volume
  }

  /// The name of the mount's volume. A global service has one volume on each node: the first has the plain name, so
  /// that other services can share it, and the others are named `NAME@NODE`.
  private func volumeName(for mount: Mount, of task: ClusterTask, on node: ClusterNode) -> String {
    let name = TaskTemplate(task, on: node).expand(mount.source)
    let own = "\(name)@\(node.id)"
    guard task.slot == 0, dataGuard.volume(named: name)?.shared == nil else { return name }
    return dataGuard.volume(named: own) == nil && [nil, node.id].contains(dataGuard.volume(named: name)?.nodeID)
      ? name : own
  }

  /// Why a lock blocks one of the task's host paths, or nil. A restore replaces a whole directory tree, so its lock
  /// also blocks the paths above and below that directory.
  private func lockOnPaths(of task: ClusterTask, on node: NodeID) -> String? {
    for path in task.spec.container.mounts.compactMap(\.dataPath) {
      let record = lockedPaths.first {
        ($0.nodeID == node || $0.shared?.mounts[node] != nil) && $0.hostPath?.overlaps(path: path) == true
      }
      if let record { return DataGuard.lock(record) }
    }
    return nil
  }
}

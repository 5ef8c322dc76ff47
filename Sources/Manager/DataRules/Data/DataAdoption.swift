package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Creates records for the volumes and bind mounts of earlier releases, without moving data or restarting tasks.
package enum DataAdoption {
  /// A label from 0.3.0 and 0.4.0. It marks the former directory of a relative path, and its value is that path.
  private static let formerLabel = "io.warren.path.former"

  /// Creates the service's missing data records, based on the nodes where its tasks run or its slots are pinned.
  package static func adoptData(of id: ServiceID, in transaction: inout StoreTransaction) throws {
    guard let service = transaction.view.service(id), transaction.view.supports(.dataRecords) else { return }
    let tasks = transaction.view.tasks(ofService: id).filter { $0.isMeantToRun && $0.isPlaced }
    // A path with a record was pinned by 0.3.0 or later. Such a pin does not prove that the node has data.
    let recorded = Set(transaction.view.volumes.filter { $0.hasUser(service.spec.name) }.map(\.path))
    for task in tasks.sorted(on: \.slot) where task.hasUnnotedPaths {
      try adoptPaths(of: task, service, in: &transaction)
    }
    // A slot has no task if it was scaled down or waits for its node. Its data is then on the node it is pinned to.
    for (number, node) in service.pins.sorted(on: \.key) where !tasks.contains(where: { $0.slot == number }) {
      let slot = DataSlot(service, number)
      for path in slot.task.writtenPaths {
        guard !recorded.contains(path) || DataBindings(transaction.view).entry(of: path, for: slot) == nil else {
          continue
        }
        try adopt(path, on: node, for: slot, hasData: !recorded.contains(path), in: &transaction)
      }
    }
    try dropImplicitPins(of: id, in: &transaction)
    for data in MountResolver(transaction.view).data(of: service) {
      guard var volume = transaction.view.volume(data.record.id), !volume.isPath, volume.usedAt == nil else { continue }
      volume.addUser(ClusterVolume.User(service.spec))
      let isCopy = service.spec.task.container.mount(at: data.target)?.noCopy == true
      if volume.origin == nil, volume.hasData { volume.origin = volume.guessedOrigin(isMountedAsCopy: isCopy) }
      try transaction.put(volume)
    }
  }

  /// Unpins slots that were pinned only to stay with their bind-mounted data. The data records now keep them there.
  static func dropImplicitPins(of id: ServiceID, in transaction: inout StoreTransaction) throws {
    guard var service = transaction.view.service(id), !service.pins.isEmpty, service.spec.task.pinsSlots,
      !service.spec.task.needsPins
    else { return }
    service.pins = [:]
    try transaction.put(service)
  }

  /// Upgrades a path record from an earlier release by storing its keys. If the record is the former directory of a
  /// relative path, also points the older task templates at the current directory, for use by rollbacks.
  static func adoptPath(_ id: VolumeID, in transaction: inout StoreTransaction) throws {
    let bindings = DataBindings(transaction.view)
    guard var record = bindings.record(id) else { return }
    let former = record.labels.removeValue(forKey: formerLabel)
    try transaction.put(record)
    guard let former, record.origin == nil else { return }
    for origin in Set(record.lastUsers.map { ClusterVolume.Origin(project: $0.stack, path: former) }) {
      guard let current = bindings[.path(origin)] else { continue }
      record.origin = origin
      try RelativeTemplates(from: record, to: current, in: transaction.view)?.rewrite(
        keepsCurrent: true, in: &transaction)
    }
  }

  static func pathsToAdopt(in view: StoreView) -> [VolumeID] {
    view.volumes.filter { $0.isPath && ($0.keys == nil || $0.labels[formerLabel] != nil) }.map(\.id).sorted()
  }

  /// Infers which relative path an unmounted volume was copied from, and stores that as the volume's `origin`.
  static func adoptCopy(_ id: VolumeID, in transaction: inout StoreTransaction) throws {
    guard var volume = transaction.view.volume(id), volume.origin == nil, volume.usedAt == nil else { return }
    volume.origin = volume.guessedOrigin(isMountedAsCopy: false)
    try transaction.put(volume)
  }

  /// Sets the `origin` of a record from 0.2.0, which did not store origins. Finds the record by name or by path suffix.
  static func recognise(_ origin: ClusterVolume.Origin, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let unnamed = view.volumes.filter {
      $0.origin == .init(project: origin.project, path: "") && $0.path.hasSuffix(origin.path.dropFirst())
    }
    let only = origin.path.hasPrefix("./") && unnamed.count == 1 ? unnamed.first : nil
    guard var record = view.volume(named: origin.name) ?? only else { return }
    record.origin = origin
    record.name = origin.name
    try transaction.put(record)
  }

  /// Marks the records of a 0.2.0 client's relative paths. That client sends them as absolute, with a node constraint.
  package static func markRelativePaths(of spec: ServiceSpec, in transaction: inout StoreTransaction) throws {
    for path in spec.task.writtenPaths {
      for var record in PathRecords(transaction.view.volumes)[path]
      where record.hasUser(spec.name) && record.origin == nil {
        record.origin = spec.task.originOfBoundPath(in: spec.project)
        try transaction.put(record)
      }
    }
  }

  /// Records the bind mounts of a task that a leader of an earlier release placed. If an existing record names a
  /// different node, the task's node wins.
  private static func adoptPaths(
    of placed: ClusterTask, _ service: ClusterService, in transaction: inout StoreTransaction
  ) throws {
    guard let node = placed.nodeID else { return }
    var task = placed
    let slot = DataSlot(task, of: service)
    let hasRun = task.status.state >= .starting || task.status.lastExit.map { $0.code >= 0 } == true
    for mount in task.spec.writableBinds {
      // A shared path has one record, whichever node the task is on.
      let isShared = placed.paths.contains { $0.target == mount.target && $0.mount != nil }
      guard let path = mount.dataPath, !isShared else { continue }
      if let boundAt = placed.paths.first(where: { $0.target == mount.target }).map({ $0.boundAt ?? .epoch }) {
        let bindings = DataBindings(transaction.view)
        let entry = bindings.entry(of: path, for: slot)
        guard slot.number > 0, task.revision == service.revision, entry?.record.nodeID != node,
          entry.flatMap({ bindings.counter(of: $0.key) }) ?? .epoch <= boundAt
        else { continue }
      }
      let record = try adopt(path, on: node, for: slot, hasData: hasRun, in: &transaction)
      if placed.paths.isEmpty { task.paths.append(VolumeBinding(record, at: mount.target, pins: mount.createsSource)) }
    }
    if task != placed { try transaction.put(task) }
  }

  /// Records that the slot's directory for `path` is on `node`. The data is already there, so no task is stopped.
  @discardableResult
  private static func adopt(
    _ path: String, on node: NodeID, for slot: DataSlot, hasData: Bool, in transaction: inout StoreTransaction
  ) throws -> ClusterVolume {
    var bindings = DataBindings(transaction.view)
    var record = bindings.paths.record(of: path, on: node) ?? ClusterVolume(id: .random(), path: path, on: node)
    record.addUser(ClusterVolume.User(service: slot.service, stack: slot.stack ?? "", slot: slot.number))
    record.hasData = record.hasData || hasData
    if record.usedAt == nil { record.origin = record.origin ?? slot.task.originOfBoundPath(in: slot.project) }
    try transaction.put(record)
    let entry = bindings.entry(of: path, for: slot)
    guard slot.number > 0, entry?.record.nodeID != node else { return record }
    let key = entry == nil && slot.number == 1 ? bindings.firstKey(of: path, for: slot) : slot.ownKey(of: path)
    for changed in bindings.rebind(key, to: record, counter: record.usedAt) { try transaction.put(changed) }
    return record
  }
}

extension ClusterTask {
  /// Whether the task writes to bind mounts but has no `KeyNote` for any of them, as when an earlier release placed it.
  var hasUnnotedPaths: Bool { !spec.writtenPaths.isEmpty && paths.allSatisfy { $0.note == nil } }
}

extension TaskSpec {
  fileprivate func originOfBoundPath(in project: String?) -> ClusterVolume.Origin? {
    guard placement.constraints.contains(where: { $0.hasPrefix(RelativePaths.constraint) }) else { return nil }
    return project.map { ClusterVolume.Origin(project: $0, path: "") }
  }
}

extension ClusterVolume {
  /// Infers the relative path behind a volume name like `shop_data-1a2b3c4d`, by comparing the hashes of likely paths.
  func guessedOrigin(isMountedAsCopy: Bool) -> Origin? {
    let stack = labels[ServiceSpec.stackLabel]
    guard let project = stack ?? name.firstIndex(of: "_").map({ String(name[..<$0]) }), name.hasPrefix("\(project)_"),
      let base = name.dropFirst(project.count + 1).wholeMatch(of: /(.+)-[0-9a-f]{8}/)?.1
    else { return nil }
    let proven = ["./\(base)", "./.\(base)", "../\(base)", "."].map { Origin(project: project, path: $0) }
    return proven.first { $0.name == name } ?? (isMountedAsCopy ? Origin(project: project, path: "") : nil)
  }
}

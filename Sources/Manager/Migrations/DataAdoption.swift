import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// Creates records for the volumes and bind mounts of earlier releases, without moving data or restarting tasks.
enum DataAdoption {
  /// Each task has its own step, because all tasks of a service may not fit into one entry of the log.
  static func steps(in view: StoreView) -> [Migration.Step] {
    // 0.2.0 recorded neither the time nor the users of a volume's use.
    let unmarked = view.volumes.filter { !$0.isPath && $0.usedAt == nil && $0.hasData }
    let owners = Set(unmarked.compactMap { $0.owner?.serviceID })
    return view.services.sorted(on: \.id).flatMap { service -> [Migration.Step] in
      let tasks = placedTasks(of: service.id, in: view).filter(\.hasUnnotedPaths)
      let hasUnmarked = owners.contains(service.id) || !unmarked.isEmpty && !service.volumeSources.isEmpty
      guard !tasks.isEmpty || !service.pins.isEmpty || hasUnmarked else { return [] }
      let records = Migration.Step("service \(service.spec.name)") { try adoptData(of: service.id, in: &$0) }
      let bindings = tasks.filter(\.paths.isEmpty).sorted(on: \.id).map { task in
        Migration.Step("task \(task.displayName)") { try bindPaths(of: task.id, in: &$0) }
      }
      return [records] + bindings
    }
  }

  /// Infers which relative path each unmounted volume was copied from, and stores that as the volume's `origin`.
  static func stepsForUnmountedCopies(in view: StoreView) -> [Migration.Step] {
    view.volumes.filter { $0.usedAt == nil && $0.hasData && $0.origin == nil }.sorted(on: \.id).map { old in
      Migration.Step("volume \(old.name)") { transaction in
        guard var volume = transaction.view.volume(old.id), volume.origin == nil else { return }
        volume.origin = volume.guessedOrigin(isMountedAsCopy: false)
        try transaction.put(volume)
      }
    }
  }

  private static func placedTasks(of id: ServiceID, in view: StoreView) -> [ClusterTask] {
    view.tasks(ofService: id).filter { $0.isMeantToRun && $0.isPlaced }
  }

  /// Creates the service's missing data records, based on the nodes where its tasks run or its slots are pinned.
  private static func adoptData(of id: ServiceID, in transaction: inout StoreTransaction) throws {
    guard var service = transaction.view.service(id) else { return }
    let tasks = placedTasks(of: id, in: transaction.view)
    // A path with a record was pinned by 0.3.0 or later. Such a pin does not prove that the node has data.
    let recorded = Set(transaction.view.volumes.filter { $0.hasUser(service.spec.name) }.map(\.path))
    let unnoted = tasks.filter(\.hasUnnotedPaths)
    for task in unnoted.sorted(by: { ($0.slot, $0.revision, $0.id) < ($1.slot, $1.revision, $1.id) }) {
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
    if service.hasRedundantPins {
      service.pins = [:]
      try transaction.put(service)
    }
    for data in MountResolver(transaction.view).data(of: service) {
      guard var volume = transaction.view.volume(data.record.id), !volume.isPath, volume.usedAt == nil else { continue }
      volume.addUser(ClusterVolume.User(service.spec))
      let isCopy = service.spec.task.container.mount(at: data.target)?.noCopy == true
      if volume.origin == nil, volume.hasData { volume.origin = volume.guessedOrigin(isMountedAsCopy: isCopy) }
      try transaction.put(volume)
    }
  }

  /// Records the bind mounts of a task that a leader of an earlier release placed. If an existing record names a
  /// different node, the task's node wins.
  private static func adoptPaths(
    of task: ClusterTask, _ service: ClusterService, in transaction: inout StoreTransaction
  ) throws {
    guard let node = task.nodeID else { return }
    let slot = DataSlot(task, of: service)
    let hasRun = task.status.state >= .starting || task.status.lastExit.map { $0.code >= 0 } == true
    for mount in task.spec.writableBinds {
      // A shared path has one record, whichever node the task is on.
      let isShared = task.paths.contains { $0.target == mount.target && $0.mount != nil }
      guard let path = mount.dataPath, !isShared else { continue }
      if let boundAt = task.paths.first(where: { $0.target == mount.target }).map({ $0.boundAt ?? .epoch }) {
        let bindings = DataBindings(transaction.view)
        let entry = bindings.entry(of: path, for: slot)
        guard slot.number > 0, task.revision == service.revision, entry?.record.nodeID != node,
          entry.flatMap({ bindings.counter(of: $0.key) }) ?? .epoch <= boundAt
        else { continue }
      }
      try adopt(path, on: node, for: slot, hasData: hasRun, in: &transaction)
    }
  }

  /// Gives a task of 0.2.0 the bindings of the records that `adoptPaths` has made.
  private static func bindPaths(of id: TaskID, in transaction: inout StoreTransaction) throws {
    guard var task = transaction.view.task(id), task.paths.isEmpty else { return }
    let records = DataBindings(transaction.view).paths
    for mount in task.spec.writableBinds {
      guard let record = mount.dataPath.flatMap({ records.record(of: $0, on: task.nodeID) }) else { continue }
      task.paths.append(VolumeBinding(record, at: mount.target, pins: mount.createsSource))
    }
    try transaction.put(task)
  }

  /// Records that the slot's directory for `path` is on `node`. The data is already there, so no task is stopped.
  private static func adopt(
    _ path: String, on node: NodeID, for slot: DataSlot, hasData: Bool, in transaction: inout StoreTransaction
  ) throws {
    var bindings = DataBindings(transaction.view)
    var record = bindings.paths.record(of: path, on: node) ?? ClusterVolume(id: .random(), path: path, on: node)
    record.addUser(ClusterVolume.User(service: slot.service, stack: slot.stack ?? "", slot: slot.number))
    record.hasData = record.hasData || hasData
    if record.usedAt == nil { record.origin = record.origin ?? slot.task.originOfBoundPath(in: slot.project) }
    try transaction.put(record)
    let entry = bindings.entry(of: path, for: slot)
    guard slot.number > 0, entry?.record.nodeID != node else { return }
    let key = entry == nil && slot.number == 1 ? bindings.firstKey(of: path, for: slot) : slot.ownKey(of: path)
    for changed in bindings.rebind(key, to: record, counter: record.usedAt) { try transaction.put(changed) }
  }
}

extension ClusterTask {
  /// Whether the task writes to bind mounts but has no `KeyNote` for any of them, as when an earlier release placed it.
  fileprivate var hasUnnotedPaths: Bool { paths.allSatisfy { $0.note == nil } && !spec.writtenPaths.isEmpty }
}

extension TaskSpec {
  /// 0.2.0 stored a relative path as an absolute one, with a node constraint.
  fileprivate func originOfBoundPath(in project: String?) -> ClusterVolume.Origin? {
    guard placement.constraints.contains(where: { $0.hasPrefix(RelativePaths.constraint) }) else { return nil }
    return project.map { ClusterVolume.Origin(project: $0, path: "") }
  }
}

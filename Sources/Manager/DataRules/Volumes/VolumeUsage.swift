package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

extension StoreView {
  /// Finds a record by name or id. A path is also found as `/srv/db`, `NODE:/srv/db` or `./data`, if that is unique.
  package func findVolume(_ text: String) throws(WarrenError) -> ClusterVolume {
    if let volume = volume(named: text) ?? volume(VolumeID(text)) { return volume }
    let found = volumes.filter { volume in
      volume.isPath && [volume.path, volume.nodeAndPath].contains(text)
        || volume.origin?.path == text && !text.isEmpty
    }
    if found.count == 1, let volume = found.first { return volume }
    if found.isEmpty {
      throw WarrenError(missing: .volume(text), "volume \(text.quoted) does not exist", see: "warren volume list")
    }
    throw WarrenError(
      .invalidArgument, "volume \(text.quoted) names \(found.count) records; use the id of one; see: warren volume list"
    )
  }

  /// Like `findVolume`, but returns nil if no record matches.
  package func volumeIfAny(_ text: String) throws(WarrenError) -> ClusterVolume? {
    do { return try findVolume(text) } catch {
      if error.code == .notFound { return nil }
      throw error
    }
  }

  /// The tasks that have one of these volumes and have not ended.
  package func tasks(using volumes: [ClusterVolume]) -> [ClusterTask] {
    let ids = Set(volumes.map(\.id))
    return tasks.filter { !$0.status.state.isTerminal && !ids.isDisjoint(with: $0.volumeIDs) }
  }

  /// For each volume, the sorted names of the services that mount it now or will mount it in their next task.
  package func volumeUsers() -> [VolumeID: [String]] {
    if volumes.isEmpty { return [:] }
    var users: [VolumeID: Set<String>] = [:]
    for task in tasks where !task.status.state.isTerminal {
      for id in task.volumeIDs { users[id, default: []].insert(task.serviceName) }
    }
    for volume in volumes {
      if let owner = volume.owner, owner.isCurrent, let service = service(named: owner.serviceName) {
        users[volume.id, default: []].insert(service.spec.name)
      }
      for service in volume.isPath ? volume.lastUsers.compactMap({ service(named: $0.service) }) : [] {
        guard service.spec.task.container.mounts.contains(where: { $0.dataPath == volume.path }) else { continue }
        users[volume.id, default: []].insert(service.spec.name)
      }
    }
    for service in services where !service.volumeSources.isEmpty {
      for volume in names(usedBy: service).compactMap({ volume(named: $0) }) {
        users[volume.id, default: []].insert(service.spec.name)
      }
    }
    return users.mapValues { $0.sorted() }
  }

  private func names(usedBy service: ClusterService) -> [String] {
    if let replicas = service.spec.mode.replicas { return (1...max(replicas, 1)).flatMap(service.volumeNames) }
    let task = ClusterTask(
      id: "", serviceID: service.id, serviceName: service.spec.name, slot: 0, revision: 0, spec: service.spec.task)
    return nodes.flatMap { node in
      service.volumeSources.map(TaskTemplate(task, on: node).expand).flatMap { [$0, "\($0)@\(node.id)"] }
    }
  }

  /// The record of a path on a node, or a new one.
  func pathRecord(_ path: String, on node: NodeID) -> ClusterVolume {
    PathRecords(volumes).record(of: path, on: node) ?? ClusterVolume(id: .random(), path: path, on: node)
  }

  /// Whether, after a restore, a node that has not reported yet may still have newer data for this record.
  package func isOpen(_ record: ClusterVolume) -> Bool {
    guard let recovery = cluster?.dataRecovery, !recovery.awaited.isEmpty else { return false }
    return (DataBindings(self).record(record.id) ?? record).allKeys.contains(where: recovery.isOpen)
  }

  /// - Throws: `failedPrecondition` while the record may be outdated.
  func requireSettled(_ record: ClusterVolume) throws(WarrenError) {
    guard isOpen(record) else { return }
    let way = volume(record.id) == nil ? "use --replace" : "run: warren volume adopt \(record.argument)"
    throw WarrenError(
      .failedPrecondition,
      "the cluster was restored, and node \(awaitedNodes.map(\.rawValue).abridgedList) may have newer data of "
        + "\(record.name); nothing was changed; connect or remove it, or \(way)")
  }

  /// The name of a volume that all of the service's replicas mount. Such a volume forces all replicas onto one node,
  /// even if that node has not been chosen yet.
  func commonVolume(of service: ClusterService) -> String? {
    service.volumeNames(ofSlot: 1).filter(service.volumeNames(ofSlot: 2).contains).first {
      volume(named: $0)?.isSpread(for: service.spec.name) != true
    }
  }

  /// Whether a directory belongs to a volume or a task, or an operation is about to assign the directory to a volume.
  package func knows(data: String, on node: NodeID, countsStoppingTasks: Bool = true) -> Bool {
    let isRecorded = volumes.contains { $0.dataID == data && $0.nodeID == node || $0.transfer?.dataID == data }
    if isRecorded { return true }
    let isBeingWritten = operations.contains { !$0.isFinished && $0.copies.contains { $0.dataID == data } }
    let counts = { (task: ClusterTask) in !task.status.state.isTerminal && (countsStoppingTasks || task.isMeantToRun) }
    return isBeingWritten || tasks(onNode: node).contains { counts($0) && $0.uses(data: data) }
  }
}

package enum VolumeUsage {
  /// For each volume, the services that prevent it from being pruned. These are the services that mount it, and those
  /// that may need it again because it belongs to a scaled-down replica or is an anonymous volume left by a failover.
  package static func volumeKeepers(in view: StoreView) -> [VolumeID: [String]] {
    var keepers = view.volumeUsers()
    let globals = view.services.filter { $0.spec.mode == .global }
    let templated = view.services.filter { $0.spec.mode != .global && $0.volumeSources.contains { $0.contains("{") } }
    for volume in view.volumes where !volume.isPath {
      let slots = volume.name.split { !$0.isASCII || !$0.isNumber }.flatMap(numbers)
      var names = templated.filter { service in
        slots.contains { service.volumeNames(ofSlot: $0).contains(volume.name.lowercased()) }
      }.map(\.spec.name)
      // Keep the volume that a global service had on a removed node, since `volume adopt` may still need it.
      let plain = volume.name.lowercased().prefix { $0 != "@" }
      names += globals.filter { $0.volumeNames(ofSlot: 0).contains(String(plain)) }.map(\.spec.name)
      // After a restore, keep a replaced anonymous volume whose disposal was cancelled: it may have been undeleted.
      let isSpared = volume.disposal == nil && view.cluster?.restoration != nil
      if let owner = volume.owner, !owner.isRenewed || isSpared, let service = view.service(named: owner.serviceName) {
        names.append(service.spec.name)
      }
      if !names.isEmpty { keepers[volume.id] = Set(names + (keepers[volume.id] ?? [])).sorted() }
    }
    return keepers
  }

  /// The possible slot numbers in `digits`: every suffix, because the name template may have digits before the slot.
  private static func numbers(in digits: Substring) -> [Int] {
    (1...min(digits.count, 5)).compactMap { Int(digits.suffix($0)) }.filter { $0 > 0 }
  }

  /// For the slots that mount the named volume, the nodes on which their other data requires them to run.
  static func homes(ofUsersOf name: String, in view: StoreView) -> [NodeID] {
    let resolver = MountResolver(view)
    let homes = view.services.filter { !$0.deleting }.flatMap { service in
      service.dataSlots.filter { service.volumeNames(ofSlot: $0).contains(name.lowercased()) }
        .compactMap { resolver.home(of: service, slot: $0).node }
    }
    return Set(homes).sorted()
  }

  /// A message for each service that cannot mount this volume because the service's other data is on another node.
  package static func conflicts(ofUsersOf id: VolumeID, in view: StoreView) -> [String] {
    let resolver = MountResolver(view)
    return (view.volumeUsers()[id] ?? []).compactMap(view.service(named:)).compactMap { service in
      let advice = "bring them together with 'warren volume move'"
      switch resolver.home(of: service, slot: view.volume(id)?.owner?.slot ?? 1) {
      case .conflict(let reason): return "\(service.spec.name) waits, because \(reason); \(advice)"
      case .node(let node, let reason) where view.volume(id)?.kind == .anonymous && node != view.volume(id)?.nodeID:
        return "\(service.spec.name) runs without it, because \(reason); \(advice)"
      default: return nil
      }
    }
  }

  /// - Throws: `failedPrecondition` when the node is up and runs pinned tasks, or is down and may still write to shared
  ///   storage, unless the removal is forced.
  package static func volumeNotes(
    forRemovalOf node: ClusterNode, force: Bool, in view: StoreView
  ) throws(WarrenError) -> [String] {
    let names = view.volumes.filter { $0.nodeID == node.id && $0.shared == nil && !view.isCache($0) }.map(\.name)
    let list = names.abridged(to: 50)
    let pinned = view.tasks(onNode: node.id).filter {
      $0.isMeantToRun && !$0.status.state.isTerminal && view.ties(of: $0).hold(against: .drain)
    }
    if !force, node.state == .ready, let task = pinned.map(\.displayName).min() {
      throw WarrenError(
        .failedPrecondition,
        "node \(node.id) stays; \(task) can run nowhere else, because its data is there\(names.isEmpty ? "" : " (volumes: \(list))"); "
          + "run 'warren node drain \(node.id) --move-volumes' first, or use --force")
    }
    let waiting = view.volumes.filter { record in
      record.nodeID == node.id && record.shared != nil && record.standby == nil
        && record.lastUsers.contains { view.service(named: $0.service) != nil && !record.isSpread(for: $0.service) }
    }
    if !force, node.state != .ready, !waiting.isEmpty {
      throw WarrenError(
        .failedPrecondition,
        "node \(node.id) stays; the writers of \(waiting.map(\.name).sorted().abridgedList) would start elsewhere, "
          + "while its own may still write; turn it off, and use --force")
    }
    if names.isEmpty { return [] }
    let hasAnonymous = view.volumes.contains { names.contains($0.name) && $0.kind == .anonymous && $0.standby == nil }
    return [
      "these volumes stay on the disk of \(node.id): \(list); their tasks wait until 'warren volume release'"
        + (hasAnonymous ? ", but start without their anonymous volumes" : "")
    ]
  }

  /// Returns the volume records that a worker's report changes: volumes that now have data, anonymous volumes that
  /// the node has created, and caches that the task has left behind.
  package static func volumes(after report: TaskStatus, of task: ClusterTask, in view: StoreView) -> [ClusterVolume] {
    let mounted = volumesMounted(report, of: task, in: view) + pathsMounted(report, of: task, in: view)
    return DisposableVolumes.trashingLeftovers(after: report, of: task, changed: mounted, in: view)
  }

  /// The path records that now have data. A 0.2.0 worker reports no mounts, so infer them if the container has run.
  private static func pathsMounted(_ report: TaskStatus, of task: ClusterTask, in view: StoreView) -> [ClusterVolume] {
    guard report.hasMountedVolumes || [.running, .complete].contains(report.state) else { return [] }
    let mounted = Set(task.paths.map(\.dataID))
    return Set(task.paths.map(\.volumeID)).sorted().compactMap { id in
      guard var record = view.volume(id), !record.hasData, mounted.contains(record.dataID) else { return nil }
      record.hasData = true
      return record
    }
  }

  private static func volumesMounted(
    _ report: TaskStatus, of task: ClusterTask, in view: StoreView
  ) -> [ClusterVolume] {
    let isFirstMount = !task.status.hasMountedVolumes
    let hasNewState = task.status.state != report.state
    guard report.hasMountedVolumes, isFirstMount || hasNewState else { return [] }
    var changed: [ClusterVolume] = []
    let servesSlot = task.isMeantToRun && report.state == .running
    for binding in task.allVolumes(imageVolumes: report.bounded.anonymousVolumes) {
      let stored = view.volume(binding.volumeID)
      let isUnrecorded = stored == nil && view.volume(named: binding.name) == nil
      let isNew = binding.isAnonymous && isFirstMount && isUnrecorded
      guard var own = isNew ? task.newAnonymousVolume(at: binding.target) : stored, own.dataID == binding.dataID else {
        continue
      }
      own.hasData = true
      own.usedAt = [own.usedAt, binding.boundAt].compactMap(\.self).max()
      if isNew, let service = view.service(task.serviceID) { own.addUser(ClusterVolume.User(service.spec)) }
      let isBackInUse = servesSlot && own.owner?.isSuperseded == true
      if binding.isAnonymous, task.slot > 0, isNew || isBackInUse {
        var bindings = DataBindings(view)
        guard let key = own.owner.map({ DataKey.anonymous($0, on: own.nodeID) }) else { continue }
        own.owner?.isSuperseded = true
        if servesSlot || bindings[key] == nil {
          changed += bindings.rebind(key, to: own, counter: bindings.nextCounter(of: key, at: own.usedAt ?? .epoch))
          continue
        }
      }
      if own != stored { changed.append(own) }
    }
    return changed
  }
}

extension ClusterTask {
  package var volumeIDs: [VolumeID] {
    (volumes + paths).map(\.volumeID) + status.anonymousVolumes.map { newAnonymousVolume(at: $0).id }
  }
}

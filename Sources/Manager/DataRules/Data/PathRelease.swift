import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Detaches absolute bind-mount paths from their nodes, so that `PathPlacement` chooses again. Changes no files. Pure.
struct PathRelease {
  let survey: DataSurvey
  let now: Timestamp

  /// Releases paths on nodes that the constraints now exclude, because users move a path by copying its files and
  /// changing the constraint. If the files were not copied, the tasks wait instead, so a typo loses no data.
  func leaveExcludedNodes(of service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    if service.spec.task.placement.constraints.isEmpty { return [] }
    let bindings = DataBindings(view)
    let deployed = transaction.base.service(service.id)?.slots.filter(\.task.pinsSlots) ?? []
    let homes = deployed.flatMap { slot in
      slot.task.writtenPaths.map { bindings.entry(of: $0, for: slot)?.record.nodeID }
    }
    let entries = service.slots.flatMap { slot in
      slot.task.writtenPaths.compactMap { bindings.entry(of: $0, for: slot) }
    }
    let held = entries.map(\.record).filter { record in
      let recorded = bindings.paths.overlapping(record.path).compactMap(\.nodeID)
      let filled = survey.nodes(where: record.path, is: .hasContent).filter { service.spec.allows($0, in: view) }
      let isCopied = !filled.isEmpty && !filled.contains(where: recorded.contains)
      let mayHaveData = record.hasData || record.bindings > 0
      return mayHaveData && !isCopied && homes.contains(record.nodeID)
    }.map(\.nodeID)
    return try leave(service.slots, because: .deploy, in: &transaction) { key, record in
      let isExcluded = !service.spec.allows(record.nodeID ?? "", in: view)
      let awaitsRestore = record.hold == .lost || view.cluster?.dataRecovery?.isOpen(key) == true
      // The record of a shared path follows the constraints, once its writers have stopped.
      if record.shared?.mounts.keys.contains(where: { service.spec.allows($0, in: view) }) == true { return false }
      return isExcluded && !held.contains(record.nodeID) && !awaitsRestore
    }
  }

  /// Performs `volume release` for a path. Also releases the other paths that the same services write to on that node,
  /// since those paths would keep the services from moving.
  func release(_ record: ClusterVolume, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    let bindings = DataBindings(view)
    let writers = view.liveSlots.filter {
      $0.task.writtenPaths.contains(record.path) && bindings.entry(of: record.path, for: $0)?.record.id == record.id
    }
    for var service in writers.map(\.serviceID).distinct(by: \.self).compactMap(view.service) {
      service.pins = service.pins.filter { $0.value != record.nodeID }
      try transaction.put(service)
    }
    let findings = try VolumeRecords.unbind(record, Rebinding(because: .release, now: now), in: &transaction)
    let others = view.liveSlots.filter { slot in !writers.contains { $0.serviceID == slot.serviceID } }
    return try findings
      + leave(writers, because: .release, in: &transaction) { key, path in
        // Keep a path that the stack's other services also write to, unless it has data outside the released directory.
        let isShared = others.contains {
          $0.task.writtenPaths.contains(key.name) && $0.keys(of: key.name).contains(key)
        }
        // A path on a shared file system stays with its other writers.
        return path.nodeID == record.nodeID && path.shared == nil
          && (!isShared || path.hasData && !path.isInside(record))
      }
  }

  /// `--release-pins`: releases the service's paths on nodes that are down, draining or removed.
  func leaveLostNodes(of service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    for path in service.spec.task.container.mounts.compactMap(\.dataPath) {
      guard let root = PathRecords(view.volumes).relativeRoot(of: path, in: service.spec.task),
        let origin = root.origin,
        let node = root.nodeID, view.isLost(node)
      else { continue }
      throw WarrenError(
        .failedPrecondition,
        "service \(service.spec.name) has \(origin.path) on node \(node); nothing was changed; "
          + "to give that up, deploy its Compose file with --use-local \(origin.path) first")
    }
    let held = view.placedTasks(of: service).filter {
      view.isLost($0.nodeID ?? "")
        && view.ties(of: $0).holding(against: .loss).contains { $0.data?.path.isEmpty == false }
    }
    try VolumeRecords.stop(held, now: now, in: &transaction)
    return try leave(service.slots, because: .release, in: &transaction) { view.isLost($1.nodeID ?? "") }
  }

  /// Unbinds those of the slots' paths for which `isLeft` returns true. A path that the stack shares stays bound while
  /// another service of the stack writes to it.
  private func leave(
    _ slots: [DataSlot], because cause: Rebinding.Cause, in transaction: inout StoreTransaction,
    where isLeft: (DataKey, ClusterVolume) -> Bool
  ) throws -> [Finding] {
    var findings: [Finding] = []
    var bindings = DataBindings(transaction.view)
    for slot in slots where slot.number > 0 {
      for path in slot.task.writtenPaths where bindings.paths.relativeRoot(of: path, in: slot.task) == nil {
        for key in slot.keys(of: path) {
          guard var record = bindings[key] else { continue }
          guard isLeft(key, record) else { break }
          let isShared = transaction.view.liveSlots.contains {
            $0.serviceID != slot.serviceID && $0.task.writtenPaths.contains(path) && record.hasUser($0.service)
              && bindings.entry(of: path, for: $0)?.key == key
          }
          if isShared {
            if record.hasData { findings.append(record.leftBehind) }
            record.removeUser(slot.service)
            try transaction.put(record)
            let tasks = transaction.view.tasks(using: [record]).filter { $0.serviceID == slot.serviceID }
            try VolumeRecords.stop(tasks.filter { $0.status.state < .running }, now: now, in: &transaction)
          } else {
            findings += try Rebinding(because: cause, now: now).rebind([key], to: nil, in: &transaction)
          }
          bindings = DataBindings(transaction.view)
        }
      }
    }
    return findings
  }
}

extension StoreView {
  /// The slots of the replicated services that write to a path.
  var liveSlots: [DataSlot] {
    services.filter { !$0.deleting && $0.spec.mode != .global && !$0.spec.task.writtenPaths.isEmpty }
      .sorted(on: \.spec.name).flatMap(\.slots)
  }
}

package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

package enum VolumeRecords {
  private static let mostDiscards = 256

  package static func create(_ volume: ClusterVolume, in transaction: inout StoreTransaction) throws {
    if transaction.view.volume(named: volume.name) != nil {
      throw WarrenError(.alreadyExists, "volume \(volume.name) exists already; use it, or choose another name")
    }
    try transaction.put(volume)
  }

  /// Validates an anonymous volume that is created before its service. Its slot must have no volume at that target yet.
  package static func requireFreeMount(for volume: ClusterVolume, in view: StoreView) throws(WarrenError) {
    guard let owner = volume.owner else { return }
    guard let node = volume.nodeID, owner.target.hasPrefix("/"), owner.target.utf8.count <= 4096,
      owner.serviceName.utf8.count <= 256, volume.options.isEmpty
    else {
      throw WarrenError(
        .invalidArgument, "the owner of volume \(volume.name) is not valid; name a node, a service and an absolute path"
      )
    }
    let isTaken = DataBindings(view)[.anonymous(owner, on: node)] != nil
    guard isTaken || view.service(named: owner.serviceName) != nil else { return }
    throw WarrenError(
      .alreadyExists, "service \(owner.serviceName) exists, or has a volume at \(owner.target); delete that first")
  }

  /// Removes the record. The caller must then tell the node to trash or delete the data.
  /// - Throws: `failedPrecondition` naming the services that use the volume.
  package static func delete(_ volume: ClusterVolume, now: Timestamp, in transaction: inout StoreTransaction) throws {
    try volume.requireUnlocked()
    if volume.nodeID != nil { try RestoreWait.refuse("delete volume \(volume.name)", in: transaction.view) }
    let all = transaction.view.volumeUsers()
    // A relative path is also in use if a service mounts a path inside it.
    let inner = transaction.view.volumes.filter { volume.kind == .relativePath && $0.isInside(volume) }
    let users = Set(([volume] + inner).flatMap { all[$0.id] ?? [] }).sorted()
    if !users.isEmpty {
      throw WarrenError(
        .failedPrecondition,
        "volume \(volume.name) is in use by \(users.count == 1 ? "service" : "services") "
          + "\(users.joined(separator: ", ")); "
          + "nothing was deleted; delete the service, or remove the mount with 'warren service update --mount-rm'")
    }
    if volume.kind == .relativePath {
      try Rebinding(because: .release, now: now).rebind(volume.allKeys, to: nil, in: &transaction)
      try transaction.view.volume(volume.id).map { try transaction.remove($0) }
      return try noteDiscard(of: volume, now: now, in: &transaction)
    }
    try discard(volume, now: now, in: &transaction)
  }

  package static func discard(_ volume: ClusterVolume, now: Timestamp, in transaction: inout StoreTransaction) throws {
    try transaction.remove(volume)
    // Do not add caches or the volumes of one-off commands to `discardedVolumes`. They would push more important names
    // out of that list, and no service would reuse such a volume anyway.
    if volume.disposal != nil, volume.owner?.isRenewed == false || transaction.view.isCache(volume) { return }
    // This record never had data. Marking its name as discarded could hide a directory that a restored store lacks.
    if volume.nodeID == nil, volume.kind == .relativeCopy || transaction.view.isOpen(volume) { return }
    try noteDiscard(of: volume, now: now, in: &transaction)
  }

  /// Gives up the volume's data, so that its next task starts on any node with an empty directory.
  package static func release(
    _ volume: ClusterVolume, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let findings = try unbind(volume, Rebinding(because: .release, now: now), in: &transaction)
    try noteDiscard(of: volume, now: now, in: &transaction)
    if volume.hostPath != nil { return [volume.leftBehind] }
    return volume.options.isEmpty ? findings : []
  }

  /// Detaches the record from its directory and removes it. A named volume keeps its record, to keep its settings.
  @discardableResult
  static func unbind(_ record: ClusterVolume, _ rebinding: Rebinding, in transaction: inout StoreTransaction) throws
    -> [Finding]
  {
    var record = record
    record.shared = nil
    let findings = try rebinding.repoint(
      record, to: VolumeID.random().rawValue, on: nil, hasData: false, in: &transaction)
    if record.isPath || record.kind == .anonymous { try transaction.remove(record) }
    return findings
  }

  /// Adopts an unknown directory as the data of the named volume.
  package static func adopt(
    _ copy: VolumeCopy, on node: NodeID, as name: String, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> VolumeID {
    let view = transaction.view
    var volume = view.volume(named: name) ?? ClusterVolume(id: .random(), name: name)
    try volume.requireUnlocked()
    try volume.requireOwnData(toBe: "given other data")
    try view.refuseOutdated(node)
    if let holder = view.volumes.first(where: {
      $0.dataID == copy.dataID && $0.nodeID == node && $0.id != volume.id
    }) {
      throw WarrenError(.failedPrecondition, "that is the data of volume \(holder.name); adopt it without --name")
    }
    if volume.meta.version == 0, name == copy.name {
      volume.labels = copy.labels
      volume.owner = copy.owner
      volume.origin = copy.origin ?? volume.guessedOrigin(isMountedAsCopy: true)
    }
    try volume.validate()
    try requireNoStackDeletion(of: volume, in: view)
    try makeCurrent(volume, data: copy.dataID, on: node, now: now, in: &transaction)
    let anonymous = transaction.view.volumes.filter { $0.id == volume.id && $0.kind == .anonymous }
    try StandbyGroups.stopFollowers(of: anonymous, to: node, now: now, in: &transaction)
    return volume.id
  }

  /// Records that the name was discarded, so that a later deploy does not mistake a leftover directory for lost data.
  private static func noteDiscard(
    of volume: ClusterVolume, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    guard var cluster = transaction.view.cluster, volume.name != volume.path else { return }
    cluster.discardedVolumes[volume.name.lowercased()] = max(now, volume.usedAt ?? now)
    let newestFirst = cluster.discardedVolumes.sorted { ($0.value, $0.key) > ($1.value, $1.key) }
    for (name, _) in newestFirst.dropFirst(mostDiscards) { cluster.discardedVolumes[name] = nil }
    try transaction.put(cluster)
  }

  /// Makes a directory the volume's data. An anonymous volume also becomes its slot's current volume again.
  package static func makeCurrent(
    _ volume: ClusterVolume, data: String, on node: NodeID, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    var volume = volume
    volume.owner?.isSuperseded = false
    volume.owner?.isRenewed = false
    volume.disposal = nil
    try Rebinding(because: .returningData, now: now).repoint(volume, to: data, on: node, in: &transaction)
  }

  /// Stops the tasks that use the volumes. The planner then replaces those tasks.
  package static func stopUsers(
    of volumes: [ClusterVolume], now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    try stop(transaction.view.tasks(using: volumes), now: now, in: &transaction)
  }

  /// A task on a node that is down counts as ended at once: the caller has fenced that node, or has the operator's
  /// word.
  package static func stop(_ tasks: [ClusterTask], now: Timestamp, in transaction: inout StoreTransaction) throws {
    for old in tasks {
      var task = old
      if task.isMeantToRun {
        task.desiredState = .shutdown
        task.retiredAt = now
      }
      if let node = task.nodeID, task.isOccupying(node), transaction.view.isOnDownNode(task) {
        task.orphan(because: "node \(node) is down", at: now)
      }
      if task != old { try transaction.put(task) }
    }
  }

  /// - Parameter disposal: what happens to the old volumes once their tasks have stopped.
  package static func renewAnonymousVolumes(
    of service: ClusterService, disposal: ClusterVolume.Disposal, in transaction: inout StoreTransaction
  ) throws {
    for var volume in transaction.view.volumes
    where volume.owner?.isOf(service) == true && volume.owner?.isRenewed == false {
      try RestoreWait.refuse("renew the anonymous volumes of \(service.spec.name)", in: transaction.view)
      volume.owner?.isRenewed = true
      volume.disposal = disposal
      try transaction.put(volume)
    }
  }

  /// Lets the slots whose node is down, draining or removed start elsewhere. The caller stores the service.
  package static func releasePins(
    of service: inout ClusterService, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    let lost = service.pins.filter { transaction.view.isLost($0.value) }
    for slot in lost.keys { service.pins[slot] = nil }
    try stop(transaction.view.placedTasks(of: service).filter { lost[$0.slot] != nil }, now: now, in: &transaction)
  }

  static func requireNoStackDeletion(of volume: ClusterVolume, in view: StoreView) throws(WarrenError) {
    for operation in view.operations where !operation.isFinished {
      guard case .deleteStack(_, .some, _) = operation.work,
        volume.labels[ServiceSpec.stackLabel] == operation.subject || volume.name.hasPrefix("\(operation.subject)_")
      else { continue }
      throw WarrenError(
        .failedPrecondition, "the \(operation.title) would delete volume \(volume.name) again; wait until it ends")
    }
  }
}

extension ClusterVolume {
  package func requireUnlocked() throws(WarrenError) {
    if let transfer {
      throw WarrenError(
        .failedPrecondition, "volume \(name) is being \(transfer.action); nothing was changed; try again afterwards")
    }
  }

  /// - Parameter action: a participle for the message, such as `moved`.
  /// - Throws: `failedPrecondition` for a path, or a volume whose options name something to mount.
  package func requireOwnData(toBe action: String) throws(WarrenError) {
    if isPath, superseded != nil {
      throw WarrenError(
        .failedPrecondition, "\(name) cannot be \(action); it is your own \(placeText); read the files there")
    }
    if shared?.mounts.isEmpty == false {
      throw WarrenError(
        .failedPrecondition,
        "\(name) cannot be \(action); it is on a shared file system, whose files Warren leaves to you; "
          + "its services move with a drain or a constraint")
    }
    if isPath {
      throw WarrenError(
        .failedPrecondition,
        "\(placeText) cannot be \(action); it is a path, whose files Warren leaves to you; to use it on another node, "
          + "stop its users, copy the files there, and run: warren volume release \(id)")
    }
    if options.isEmpty { return }
    throw WarrenError(
      .failedPrecondition,
      "volume \(name) cannot be \(action); it is a mount of type \(options.type), "
        + "whose data Warren does not keep; use that directly")
  }
}

extension ClusterVolume.Owner {
  /// Compares by name, so that a service which is deleted and created again gets its anonymous volumes back.
  package func isOf(_ service: ClusterService) -> Bool { serviceName.lowercased() == service.spec.name.lowercased() }

  package func isSameMount(as other: Self) -> Bool {
    serviceName.lowercased() == other.serviceName.lowercased() && slot == other.slot && target == other.target
  }
}

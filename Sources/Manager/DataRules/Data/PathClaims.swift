package import ClusterModel
import ClusterStore
import Orchestration

/// Changes to the records of paths.
enum PathClaims {
  /// Notes that the user's slot gets the path of this node, and makes the record if there is none.
  @discardableResult
  static func claim(
    _ path: String, on node: NodeID, for user: ClusterVolume.User, _ survey: DataSurvey = DataSurvey(),
    in transaction: inout StoreTransaction
  ) throws -> ClusterVolume {
    let existing = PathRecords(transaction.view.volumes)[path].filter { $0.nodeID == node }
    var record =
      existing.first { $0.hasUser(user.service) } ?? existing.first
      ?? ClusterVolume(id: .random(), path: path, on: node)
    let isNoted = survey.nodes(thatHaveUsed: path, in: transaction.view).contains(node)
    if isNoted, existing.isEmpty {
      // The node finds its note by this id, and tells by the note whether the path's disk is mounted.
      let note = survey.copies { $0.path == path }.first { $0.node == node }?.copy
      let isFree = !transaction.view.volumes.contains { $0.dataID == note?.dataID }
      if let note, note.name == path, isFree { record.dataID = note.dataID }
    }
    if isNoted || survey.state(of: path, on: node) == .hasContent { record.hasData = true }
    if user.slot == 0 || !record.hasUser(user.service, slot: 0) { record.addUser(user) }
    try transaction.put(record)
    return record
  }

  /// Moves the record of a path to the node that its machine has become.
  static func relocate(_ record: ClusterVolume, to node: NodeID, now: Timestamp, in transaction: inout StoreTransaction)
    throws -> Finding
  {
    try VolumeRecords.stopUsers(of: [record], now: now, in: &transaction)
    for var service in Set(record.lastUsers.map(\.service)).compactMap(transaction.view.service(named:))
    where !service.spec.task.pin {
      service.pins = service.pins.mapValues { $0 == record.nodeID ? node : $0 }
      try transaction.put(service)
    }
    var moved = record
    moved.nodeID = node
    if moved.hold == .lost { moved.hold = nil }
    // Another service may have mounted the path under the node's new name already.
    if var twin = PathRecords(transaction.view.volumes)[record.path].first(where: {
      $0.nodeID == node && $0.name == record.name
    }) {
      for user in record.lastUsers { twin.addUser(user) }
      twin.hasData = true
      try transaction.remove(record)
      moved = twin
    }
    try transaction.put(moved)
    return moved.finding(
      .dataFound, "the node of \(record.placeText) was removed; node \(node) has that path; it is used")
  }

  static func unpin(_ services: [String], from node: NodeID, in transaction: inout StoreTransaction) throws {
    for var service in Set(services).compactMap(transaction.view.service(named:)) where !service.spec.task.pin {
      service.pins = service.pins.filter { $0.value != node }
      try transaction.put(service)
    }
  }

  /// A user that has data in another written path on that node stays pinned, so that it waits for that data.
  static func unpinUsers(ofEmpty record: ClusterVolume, from node: NodeID, in transaction: inout StoreTransaction)
    throws
  {
    let view = transaction.view
    let filled = view.volumes.filter { $0.isPath && $0.nodeID == node && $0.hasData }
    let free = record.lastUsers.map(\.service).filter { name in
      let written = view.service(named: name)?.spec.task.writtenPaths ?? []
      return !filled.contains { $0.hasUser(name) && written.contains($0.path) }
    }
    try unpin(free, from: node, in: &transaction)
  }

  /// Gives up the claims that would hold the service on the node of a released path. A path that it does not mount
  /// now, or a slot that is scaled away, holds nothing, and gets its data back later.
  static func releasePaths(
    of service: ClusterService, beside released: ClusterVolume, in transaction: inout StoreTransaction
  ) throws {
    let spec = service.spec
    guard spec.mode != .global else { return }
    let mounted = Set(spec.task.container.mounts.compactMap(\.dataPath))
    let staying = spec.stack.map(transaction.view.services(ofStack:))?.filter {
      !$0.deleting && $0.spec.mode != .global && !released.hasUser($0.spec.name)
    }
    for var record in transaction.view.volumes where record.kind == .absolutePath && record.nodeID == released.nodeID {
      guard mounted.contains(record.path) else { continue }
      // Nothing would be reported as left behind, and the stack's writers would get a directory each.
      let isShared = staying?.contains {
        record.hasUser($0.spec.name) && $0.spec.task.writtenPaths.contains(record.path)
      }
      if isShared == true, !record.hasData { continue }
      for slot in 0...service.dataSlots.upperBound { record.removeUser(spec.name, slot: slot) }
      if isShared == false { dropDormantUsers(of: &record, leftBy: spec, in: transaction.view) }
      try transaction.put(record)
    }
  }

  /// Refuses a release that would give two writers of a stack a directory each for a path inside the released one.
  static func requireNoSharedPath(inside released: ClusterVolume, usedBy users: [String], in view: StoreView) throws {
    for inner in view.volumes where inner.isPath && inner.hasData && inner.isInside(released) {
      let writers = view.services.filter { !$0.deleting && $0.spec.mode != .global }.map(\.spec).filter {
        inner.hasUser($0.name) && $0.task.writtenPaths.contains(inner.path)
      }
      let stacks = writers.filter { users.contains($0.name) }.compactMap(\.stack)
      let staying = writers.filter { !users.contains($0.name) && $0.stack.map(stacks.contains) == true }
      guard let name = staying.map(\.name).min() else { continue }
      throw WarrenError(
        .failedPrecondition,
        "\(released.placeText) cannot be released; \(name) also writes to \(inner.path); nothing was changed; "
          + "to give up both, run: warren volume release \(inner.id)")
    }
  }

  /// The written paths with data on which the transaction has ended the service's claims.
  static func dropped(by spec: ServiceSpec, in transaction: StoreTransaction) -> [ClusterVolume] {
    let records = PathRecords(transaction.base.volumes)
    return Set(spec.task.writtenPaths).sorted().flatMap { records[$0] }.filter {
      $0.hasData && $0.hasUser(spec.name) && transaction.view.volume($0.id)?.hasUser(spec.name) != true
    }
  }

  /// Where a service has written paths whose slot is pinned. A restore of its volumes may have moved the pin away.
  static func nodes(
    ofStranded claims: [ClusterVolume], of id: ServiceID, in transaction: StoreTransaction
  ) -> [NodeID] {
    guard let old = transaction.base.service(id)?.spec, let pins = transaction.view.service(id)?.pins else { return [] }
    let records = PathRecords(claims.filter { $0.kind == .absolutePath })
    return old.task.writtenPaths.flatMap { path in
      pins.keys.flatMap { records.claims(of: old.name, slot: $0, on: path) }.compactMap(\.nodeID)
    }
  }

  /// Where the slot has data above or below the path, also if another slot of the service has the path there.
  static func node(ofTreeAround path: String, for spec: ServiceSpec, slot: Int, in view: StoreView) -> NodeID? {
    let own = PathRecords(view.volumes).overlapping(path).filter { $0.hasData && $0.hasUser(spec.name, slot: slot) }
    return own.compactMap(\.nodeID).first { view.node($0) != nil && spec.allows($0, in: view) }
  }

  /// For a writer that gets its path anew: its stack leaves the directories that its constraints exclude.
  static func leaveExcluded(_ path: String, for spec: ServiceSpec, in transaction: inout StoreTransaction) throws {
    for var record in PathRecords(transaction.view.volumes)[path] where record.kind == .absolutePath {
      guard let node = record.nodeID, !spec.allows(node, in: transaction.view) else { continue }
      dropDormantUsers(of: &record, leftBy: spec, in: transaction.view)
      try transaction.put(record)
    }
  }

  /// When a stack leaves a directory, its services that are deleted or have other mounts must not return there alone.
  static func dropDormantUsers(of record: inout ClusterVolume, leftBy writer: ServiceSpec, in view: StoreView) {
    let path = record.path
    guard writer.task.writtenPaths.contains(path) else { return }
    record.lastUsers.removeAll { user in
      let service = view.service(named: user.service).flatMap { $0.deleting ? nil : $0 }
      let isMounted = service?.spec.task.container.mounts.contains { $0.dataPath == path } == true
      return user.stack == writer.stack && user.slot <= 1 && !isMounted
    }
  }

  /// Gives up the service's claims on nodes that are down, draining or removed, and stops its tasks there.
  /// - Returns: all such nodes.
  static func releasePaths(of id: ServiceID, now: Timestamp, in transaction: inout StoreTransaction) throws -> Set<
    NodeID
  > {
    guard let name = transaction.view.service(id)?.spec.name else { return [] }
    var lost = Set(transaction.view.nodes.map(\.id).filter(transaction.view.isLost))
    for var record in transaction.view.volumes where record.isPath {
      guard let node = record.nodeID, transaction.view.isLost(node) else { continue }
      let constraint = RelativePaths.constraint + node.rawValue
      if let origin = record.origin, !origin.path.isEmpty, record.hasUser(name),
        transaction.view.service(id)?.spec.task.placement.constraints.contains(constraint) == true
      {
        throw WarrenError(
          .failedPrecondition,
          "service \(name) has \(origin.path) on node \(node); nothing was changed; "
            + "to give that up, deploy its Compose file with --use-local \(origin.path) first")
      }
      lost.insert(node)
      record.removeUser(name)
      try transaction.put(record)
    }
    let held = transaction.view.tasks(ofService: id).filter {
      $0.paths.contains(where: \.pins) && lost.contains($0.nodeID ?? "")
    }
    try VolumeRecords.stop(held.filter { $0.slot > 0 && !$0.status.state.isTerminal }, now: now, in: &transaction)
    return lost
  }
}

extension StoreView {
  package func isLost(_ id: NodeID) -> Bool {
    node(id).map { $0.state != .ready || $0.availability != .active } ?? true
  }
}

import ClusterModel
import ClusterStore
import Orchestration

/// Changes to the records of paths.
extension StoreTransaction {
  /// Notes that the user's slot gets the path of this node, and makes the record if there is none.
  @discardableResult
  mutating func claim(
    _ path: String, on node: NodeID, for user: ClusterVolume.User, _ survey: DataSurvey = DataSurvey()
  ) throws -> ClusterVolume {
    let existing = PathRecords(view.volumes)[path].filter { $0.nodeID == node }
    var record =
      existing.first { $0.hasUser(user.service) } ?? existing.first
      ?? ClusterVolume(id: .random(), path: path, on: node)
    if survey.state(of: path, on: node) == .hasContent { record.hasData = true }
    if user.slot == 0 || !record.hasUser(user.service, slot: 0) { record.addUser(user) }
    try put(record)
    return record
  }

  /// Moves the record of a path to the node that its machine has become.
  mutating func relocate(_ record: ClusterVolume, to node: NodeID, now: Timestamp) throws -> Finding {
    try stopUsers(of: [record], now: now)
    for var service in Set(record.lastUsers.map(\.service)).compactMap(view.service(named:))
    where !service.spec.task.pin {
      service.pins = service.pins.mapValues { $0 == record.nodeID ? node : $0 }
      try put(service)
    }
    var moved = record
    moved.nodeID = node
    // Another service may have mounted the path under the node's new name already.
    if var twin = PathRecords(view.volumes)[record.path].first(where: { $0.nodeID == node && $0.name == record.name }) {
      for user in record.lastUsers { twin.addUser(user) }
      twin.hasData = true
      try remove(record)
      moved = twin
    }
    try put(moved)
    return moved.finding(
      .dataFound, "the node of \(record.placeText) was removed; node \(node) has that path; it is used")
  }

  mutating func unpin(_ services: [String], from node: NodeID) throws {
    for var service in Set(services).compactMap(view.service(named:)) where !service.spec.task.pin {
      service.pins = service.pins.filter { $0.value != node }
      try put(service)
    }
  }

  /// Gives up the service's claims on nodes that are down, draining or removed, and stops its tasks there.
  /// - Returns: all such nodes.
  mutating func releasePaths(of id: ServiceID, now: Timestamp) throws -> Set<NodeID> {
    guard let name = view.service(id)?.spec.name else { return [] }
    var lost = Set(view.nodes.map(\.id).filter(view.isLost))
    for var record in view.volumes where record.isPath {
      guard let node = record.nodeID, view.isLost(node) else { continue }
      let constraint = RelativePaths.constraint + node.rawValue
      if let origin = record.origin, !origin.path.isEmpty, record.hasUser(name),
        view.service(id)?.spec.task.placement.constraints.contains(constraint) == true
      {
        throw WarrenError(
          .failedPrecondition,
          "service \(name) has \(origin.path) on node \(node); nothing was changed; "
            + "to give that up, deploy its Compose file with --use-local \(origin.path) first")
      }
      lost.insert(node)
      record.removeUser(name)
      try put(record)
    }
    let held = view.tasks(ofService: id).filter { $0.paths.contains(where: \.pins) && lost.contains($0.nodeID ?? "") }
    try stop(held.filter { $0.slot > 0 && !$0.status.state.isTerminal }, now: now)
    return lost
  }
}

extension StoreView {
  func isLost(_ id: NodeID) -> Bool { node(id).map { $0.state != .ready || $0.availability != .active } ?? true }
}

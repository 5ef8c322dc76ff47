package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Gives the pins and the data of 0.2.0 their records. Nothing moves, and no task is restarted.
package enum DataAdoption {
  /// Does nothing for a service that has them.
  package static func adoptData(of id: ServiceID, in transaction: inout StoreTransaction) throws {
    guard let service = transaction.view.service(id), transaction.view.supports(.dataRecords) else { return }
    let tasks = transaction.view.tasks(ofService: id).filter { $0.isMeantToRun && $0.isPlaced }
    // If the service has claims, this version has made its pins, and they say nothing of data.
    let claimed = Set(transaction.view.volumes.filter { $0.hasUser(service.spec.name) }.map(\.path))
    for task in tasks.sorted(on: \.slot) where task.paths.isEmpty {
      try adoptPaths(of: task, service.spec, in: &transaction)
    }
    // A slot that is scaled away, or waits for its node, has only its pin.
    for (slot, node) in service.pins.sorted(on: \.key) where !tasks.contains(where: { $0.slot == slot }) {
      for path in service.spec.task.writtenPaths
      where PathRecords(transaction.view.volumes).claims(of: service.spec.name, slot: slot, on: path).isEmpty {
        try adopt(path, on: node, slot: slot, service.spec, hasData: !claimed.contains(path), in: &transaction)
      }
    }
    for data in MountResolver(transaction.view).data(of: service) {
      guard var volume = transaction.view.volume(data.record.id), !volume.isPath, volume.usedAt == nil else { continue }
      volume.addUser(ClusterVolume.User(service.spec))
      let isCopy = service.spec.task.container.mount(at: data.target)?.noCopy == true
      if volume.origin == nil, volume.hasData { volume.origin = volume.guessedOrigin(isMountedAsCopy: isCopy) }
      try transaction.put(volume)
    }
  }

  /// Recognises the copy of a relative path whose services are gone.
  static func adoptCopy(_ id: VolumeID, in transaction: inout StoreTransaction) throws {
    guard var volume = transaction.view.volume(id), volume.origin == nil, volume.usedAt == nil else { return }
    volume.origin = volume.guessedOrigin(isMountedAsCopy: false)
    try transaction.put(volume)
  }

  /// A client of 0.2.0 sends a relative path as an absolute one, and holds its service on the node by a constraint.
  package static func markRelativePaths(of spec: ServiceSpec, in transaction: inout StoreTransaction) throws {
    for path in spec.task.writtenPaths {
      for var record in PathRecords(transaction.view.volumes)[path]
      where record.hasUser(spec.name) && record.origin == nil {
        record.origin = spec.originOfBoundPath
        try transaction.put(record)
      }
    }
  }

  private static func adoptPaths(of task: ClusterTask, _ spec: ServiceSpec, in transaction: inout StoreTransaction)
    throws
  {
    guard let node = task.nodeID else { return }
    var task = task
    let hasRun = task.status.state >= .starting || task.status.lastExit.map { $0.code >= 0 } == true
    for mount in task.spec.writableBinds {
      guard let path = mount.dataPath else { continue }
      let record = try adopt(path, on: node, slot: task.slot, spec, hasData: hasRun, in: &transaction)
      task.paths.append(VolumeBinding(record, at: mount.target, pins: mount.createsSource))
    }
    try transaction.put(task)
  }

  @discardableResult
  private static func adopt(
    _ path: String, on node: NodeID, slot: Int, _ spec: ServiceSpec, hasData: Bool,
    in transaction: inout StoreTransaction
  ) throws -> ClusterVolume {
    var record = try PathClaims.claim(path, on: node, for: ClusterVolume.User(spec, slot: slot), in: &transaction)
    record.hasData = record.hasData || hasData
    record.origin = record.origin ?? spec.originOfBoundPath
    try transaction.put(record)
    return record
  }
}

extension ServiceSpec {
  fileprivate var originOfBoundPath: ClusterVolume.Origin? {
    guard task.placement.constraints.contains(where: { $0.hasPrefix(RelativePaths.constraint) }) else { return nil }
    return project.map { ClusterVolume.Origin(project: $0, path: "") }
  }
}

extension ClusterVolume {
  /// From a name like `shop_data-1a2b3c4d`. The hash proves a path right below the project's directory.
  func guessedOrigin(isMountedAsCopy: Bool) -> Origin? {
    let stack = labels[ServiceSpec.stackLabel]
    guard let project = stack ?? name.firstIndex(of: "_").map({ String(name[..<$0]) }), name.hasPrefix("\(project)_"),
      let base = name.dropFirst(project.count + 1).wholeMatch(of: /(.+)-[0-9a-f]{8}/)?.1
    else { return nil }
    let proven = ["./\(base)", "./.\(base)", "../\(base)", "."].map { Origin(project: project, path: $0) }
    return proven.first { $0.name == name } ?? (isMountedAsCopy ? Origin(project: project, path: "") : nil)
  }
}

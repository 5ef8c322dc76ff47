import ClusterModel
import ClusterStore
import Orchestration

/// Gives the pins and the data of 0.2.0 their records. Nothing moves, and no task is restarted.
extension StoreTransaction {
  /// Does nothing for a service that has them.
  mutating func adoptData(of id: ServiceID) throws {
    guard let service = view.service(id), view.supports(.dataRecords) else { return }
    let tasks = view.tasks(ofService: id).filter { $0.desiredState == .running && $0.isPlaced }
    for task in tasks.sorted(by: { $0.slot < $1.slot }) where task.paths.isEmpty {
      try adoptPaths(of: task, service.spec)
    }
    // A slot that is scaled away, or waits for its node, has only its pin.
    for (slot, node) in service.pins.sorted(by: { $0.key < $1.key }) where !tasks.contains(where: { $0.slot == slot }) {
      for path in service.spec.task.writtenPaths
      where PathRecords(view.volumes).claims(of: service.spec.name, slot: slot, on: path).isEmpty {
        try adopt(path, on: node, slot: slot, service.spec, hasData: true)
      }
    }
    for data in MountResolver(view).data(of: service) {
      guard var volume = view.volume(data.record.id), !volume.isPath, volume.usedAt == nil else { continue }
      volume.addUser(ClusterVolume.User(service.spec))
      let isCopy = service.spec.task.container.mount(at: data.target)?.noCopy == true
      if volume.origin == nil, volume.hasData { volume.origin = volume.guessedOrigin(isMountedAsCopy: isCopy) }
      try put(volume)
    }
  }

  /// Recognises the copy of a relative path whose services are gone.
  mutating func adoptCopy(_ id: VolumeID) throws {
    guard var volume = view.volume(id), volume.origin == nil, volume.usedAt == nil else { return }
    volume.origin = volume.guessedOrigin(isMountedAsCopy: false)
    try put(volume)
  }

  /// A client of 0.2.0 sends a relative path as an absolute one, and holds its service on the node by a constraint.
  mutating func markRelativePaths(of spec: ServiceSpec) throws {
    for path in spec.task.writtenPaths {
      for var record in PathRecords(view.volumes)[path] where record.hasUser(spec.name) && record.origin == nil {
        record.origin = spec.originOfBoundPath
        try put(record)
      }
    }
  }

  private mutating func adoptPaths(of task: ClusterTask, _ spec: ServiceSpec) throws {
    guard let node = task.nodeID else { return }
    var task = task
    let hasRun = task.status.state >= .starting || task.status.lastExit.map { $0.code >= 0 } == true
    for mount in task.spec.writableBinds {
      guard let path = mount.dataPath else { continue }
      let record = try adopt(path, on: node, slot: task.slot, spec, hasData: hasRun)
      task.paths.append(VolumeBinding(record, at: mount.target, pins: mount.createsSource))
    }
    try put(task)
  }

  @discardableResult
  private mutating func adopt(
    _ path: String, on node: NodeID, slot: Int, _ spec: ServiceSpec, hasData: Bool
  ) throws -> ClusterVolume {
    var record = try claim(path, on: node, for: ClusterVolume.User(spec, slot: slot))
    record.hasData = record.hasData || hasData
    record.origin = record.origin ?? spec.originOfBoundPath
    try put(record)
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
  fileprivate func guessedOrigin(isMountedAsCopy: Bool) -> Origin? {
    let stack = labels[ServiceSpec.stackLabel]
    guard let project = stack ?? name.firstIndex(of: "_").map({ String(name[..<$0]) }), name.hasPrefix("\(project)_"),
      let base = name.dropFirst(project.count + 1).wholeMatch(of: /(.+)-[0-9a-f]{8}/)?.1
    else { return nil }
    let proven = ["./\(base)", "./.\(base)", "../\(base)", "."].map { Origin(project: project, path: $0) }
    return proven.first { $0.name == name } ?? (isMountedAsCopy ? Origin(project: project, path: "") : nil)
  }
}

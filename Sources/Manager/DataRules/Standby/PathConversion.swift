package import ClusterModel
package import ClusterStore

/// Turns the relative paths of one node into volumes on another, with the mounts that a deploy would make. Pure.
///
/// Templates and stack histories change in place, because a rollback must not return to the old directories.
package struct PathConversion {
  private let paths: [PromotedData]
  private let source: NodeID

  package init(_ promoted: [PromotedData], from source: NodeID) {
    paths = promoted.filter(\.old.isPath)
    self.source = source
  }

  package func apply(in transaction: inout StoreTransaction, now: Timestamp) throws {
    if paths.isEmpty { return }
    let inside = transaction.view.volumes.filter { record in
      record.isPath && record.kind != .superseded && paths.contains { record.isInside($0.old) }
    }
    // A global service goes on reading what each node has.
    let users = Set(inside.flatMap(\.lastUsers).map(\.service)).filter {
      transaction.view.service(named: $0)?.spec.mode != .global
    }
    try VolumeRecords.stopUsers(of: inside, now: now, in: &transaction)
    try PathClaims.unpin(Array(users), from: source, in: &transaction)
    for path in paths {
      // A path inside it becomes a subpath of the volume.
      let inner = inside.filter { $0.id != path.old.id && $0.isInside(path.old) }
      for record in inner { try transaction.remove(record) }
      var record = path.record
      record.standby = StandbyPolicy.strictest(of: ([record] + inner).compactMap(\.standby))
      try transaction.put(record)
    }
    try rewriteTemplates(of: users, in: &transaction)
  }

  private func rewriteTemplates(of users: Set<String>, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let staying = view.volumes.filter { $0.kind == .relativePath && $0.nodeID == source }.map(\.path)
    let constraint = RelativePaths.constraint + source.rawValue
    func convert(_ task: inout TaskSpec, of service: String) {
      // On another node the same path is other data.
      guard task.placement.constraints.contains(constraint) || users.contains(service) else { return }
      let mounts = task.container.mounts.map(converted)
      if mounts == task.container.mounts { return }
      task.container.mounts = mounts
      let isHeld = mounts.compactMap(\.dataPath).contains { staying.contains(where: $0.isWithin) }
      if !isHeld { task.placement.constraints.removeAll { $0 == constraint } }
    }
    for var service in view.services {
      let name = service.spec.name
      convert(&service.spec.task, of: name)
      for index in service.revisions.indices { convert(&service.revisions[index].task, of: name) }
      if service != view.service(service.id) { try transaction.put(service) }
    }
    for var task in view.tasks where task.status.state == .pending {
      let name = task.serviceName
      convert(&task.spec, of: name)
      if task != view.task(task.id) { try transaction.put(task) }
    }
    for stored in view.stackDeploys {
      var deploy = stored
      for (index, spec) in stored.services.enumerated() { convert(&deploy.services[index].task, of: spec.name) }
      if deploy != stored { try transaction.put(deploy) }
    }
  }

  private func converted(_ bind: Mount) -> Mount {
    guard let source = bind.dataPath, let path = paths.first(where: { source.isWithin($0.old.path) }) else {
      return bind
    }
    var mount = Mount(kind: .volume, source: path.old.name, target: bind.target, readOnly: bind.readOnly)
    mount.noCopy = true
    mount.subpath = path.isFile ? source.pathNames.last ?? "" : String(source.dropFirst(path.old.path.count + 1))
    return mount
  }
}

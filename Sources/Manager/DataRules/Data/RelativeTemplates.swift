package import ClusterModel
package import ClusterStore
import Orchestration

/// Rewrites the stored task templates when a relative path gets a different directory. Pure.
///
/// Templates contain the resolved mount, so that workers of any version can use them: either a bind mount with a node
/// constraint, or a volume. Earlier revisions and deploys are rewritten too, so that a rollback cannot bring back the
/// path's old directory.
package struct RelativeTemplates: Sendable {
  private let old: ClusterVolume
  private let new: ClusterVolume
  /// The services that mount the old directory by its absolute path. Their templates must be rewritten too.
  private var followers: Set<String> = []

  /// If `new` is nil, the mounts are rewritten to a nonexistent volume, so that a rollback to them is refused.
  /// - Parameter view: the store before the change.
  package init?(from old: ClusterVolume?, to new: ClusterVolume?, in view: StoreView) {
    guard let origin = (old ?? new)?.origin else { return nil }
    let absent = ClusterVolume(id: "", name: origin.name)
    self.old = old ?? absent
    self.new = new ?? absent
    guard self.old.isPath || self.new.isPath else { return nil }
    guard let old, old.id == new?.id, new?.isPath == false else { return }
    // A global service keeps reading each node's own directory.
    let users = view.volumes.filter { $0.isInside(old) }.flatMap(\.lastUsers).map(\.service)
    followers = Set(users).filter { view.service(named: $0)?.spec.mode != .global }
  }

  func rewrite(in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    let staying = staying(in: view)
    for stored in view.services {
      var service = stored
      convert(&service.spec.task, of: stored.spec, staying)
      for index in service.revisions.indices { convert(&service.revisions[index].task, of: stored.spec, staying) }
      if service != stored { try transaction.put(service) }
      for var task in view.tasksAndRuns(ofService: stored.id) where task.status.state == .pending {
        convert(&task.spec, of: stored.spec, staying)
        if task != view.task(task.id) { try transaction.put(task) }
      }
    }
    for stored in view.stackDeploys {
      let deploy = rewritten(stored, staying: staying)
      if deploy != stored { try transaction.put(deploy) }
    }
  }

  /// The relative paths that remain on the old node.
  package func staying(in view: StoreView) -> [ClusterVolume] {
    view.volumes.filter { $0.kind == .relativePath && $0.nodeID == old.nodeID }
  }

  package func rewritten(_ stored: StackDeploy, staying: [ClusterVolume]) -> StackDeploy {
    var deploy = stored
    for (index, spec) in stored.services.enumerated() { convert(&deploy.services[index].task, of: spec, staying) }
    if deploy != stored, !new.isPath { deploy.volumes = Set(deploy.volumes + [new.name]).sorted() }
    return deploy
  }

  package func convert(_ task: inout TaskSpec, of spec: ServiceSpec, _ staying: [ClusterVolume]) {
    // Skip a template that is not tied to the old node: on other nodes, the same path is a different directory.
    guard !old.isPath || task.placement.names(old.nodeID) || followers.contains(spec.name) else { return }
    var isChanged = false
    var isHeld = false
    for (index, mount) in task.container.mounts.enumerated() {
      let roots = staying.filter { mount.dataPath?.isWithin($0.path) == true }
      let isForeignWriter = old.isPath && old.id != new.id && spec.project != old.origin?.project && !mount.readOnly
      guard let subpath = subpath(of: mount), !isForeignWriter, !roots.contains(where: isSeparate) else {
        isHeld = isHeld || !roots.isEmpty
        continue
      }
      task.container.mounts[index] = mount.mounting(subpath, of: new)
      isChanged = true
    }
    guard isChanged else { return }
    if old.isPath, !isHeld { task.placement.constraints.removeAll { $0 == old.nodeConstraint } }
    if new.isPath, !task.placement.names(new.nodeID) { task.placement.constraints.append(new.nodeConstraint) }
  }

  /// Whether `root` is a separate relative path inside the old directory. Release 0.2.0 made a record without a key for
  /// each mounted subdirectory. Such a record is not separate unless it belongs to another project.
  private func isSeparate(_ root: ClusterVolume) -> Bool {
    root.isInside(old) && (root.ownKey != nil || root.origin?.project != old.origin?.project)
  }

  /// The mount's subpath within the old directory, or nil if it mounts something else.
  private func subpath(of mount: Mount) -> String? {
    guard old.isPath else {
      return mount.kind == .volume && mount.source == old.name ? (old.holdsOneFile ? "" : mount.subpath) : nil
    }
    return mount.dataPath.flatMap { $0.isWithin(old.path) ? String($0.dropFirst(old.path.count + 1)) : nil }
  }
}

extension Mount {
  /// Returns this mount with its source changed to `subpath` in the record's directory or volume.
  func mounting(_ subpath: String, of record: ClusterVolume) -> Mount {
    guard record.isPath else {
      var copy = Mount(kind: .volume, source: record.name, target: target, readOnly: readOnly)
      copy.noCopy = true
      copy.subpath = subpath.isEmpty && record.holdsOneFile ? source.normalisedPath.pathNames.last ?? "" : subpath
      return copy
    }
    var bind = kind == .bind ? self : Mount(kind: .bind, source: "", target: target, readOnly: readOnly)
    bind.source = subpath.isEmpty ? record.path : "\(record.path)/\(subpath)"
    bind.createsSource = createsSource || kind != .bind
    return bind
  }
}

extension ClusterVolume {
  var holdsOneFile: Bool { labels[RelativePaths.fileLabel] != nil }
  var nodeConstraint: String { Placement.nodeConstraint + (nodeID?.rawValue ?? "") }
}

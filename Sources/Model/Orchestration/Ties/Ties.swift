package import ClusterModel

/// All that keeps a placed task on its node. This is the only answer to "may this task leave?".
///
/// | holds up to | cause |
/// |---|---|
/// | loss | a pin, a named volume, a written path, the anonymous volume of an only replica, data with a standby |
/// | drain | the anonymous volume of one of several replicas |
/// | reboot | a port of the node, the host's network, an only container that runs once or keeps its own files |
/// | rebalance | a device, a path that is read, any other mount of the node |
///
/// Whether the task's replacement has to wait for its end is another question: see `ClusterTask.mustRunAlone`.
package struct Ties: Sendable {
  private var all: [Tie] = []

  /// - Parameters:
  ///   - service: the service's present spec. Its replicas, `disposable` and standbys are not in the task's template.
  ///   - inNetwork: see `DataGraph.tieInNetwork`.
  package init(of task: ClusterTask, service: ServiceSpec?, inNetwork: Tie? = nil) {
    guard task.slot > 0 else {
      add(.global, upTo: .rebalance)
      return
    }
    let service = service ?? ServiceSpec(name: task.serviceName, task: task.spec)
    if task.spec.needsPins { add(.pin, upTo: .loss) }
    addData(of: task, service)
    if let inNetwork { all.append(inNetwork) }
    addContainer(of: task, service)
    addMounts(of: task, service)
  }

  package func holding(against occasion: Occasion) -> [Tie] { all.filter { $0.limit >= occasion } }

  /// - Parameter isWaived: the causes that the caller accepts to break, or checks in another way.
  package func hold(against occasion: Occasion, waiving isWaived: (Tie.Cause) -> Bool = { _ in false }) -> Bool {
    all.contains { $0.limit >= occasion && !isWaived($0.cause) }
  }

  private mutating func add(_ cause: Tie.Cause, upTo limit: Occasion) { all.append(Tie(cause: cause, limit: limit)) }

  private mutating func addData(of task: ClusterTask, _ service: ServiceSpec) {
    // Only the node knows the image's `VOLUME` paths, so a new anonymous volume has no binding.
    let unbound = task.status.anonymousVolumes.filter { path in !task.volumes.contains { $0.target == path } }
    let new = unbound.map { VolumeBinding(task.newAnonymousVolume(at: $0), at: $0, pins: false) }
    for binding in task.volumes + task.paths + new where !binding.isSpread {
      if binding.isAnonymous, service.isDisposable { continue }
      if binding.pins {
        let isShared = binding.mount != nil || binding.options.isShared
        add(isShared ? .sharedData(binding) : .data(binding), upTo: .loss)
      } else if task.run != nil {
        // A run is never replaced, so it leaves nothing behind for a successor.
        continue
      } else if binding.isAnonymous, let limit = service.limitOfAnonymousVolumes {
        add(.data(binding), upTo: limit)
      } else if task.spec.writtenPaths.contains(binding.path) {
        add(.data(binding), upTo: .loss)
      }
    }
    for mount in task.spec.writableBinds where mount.createsSource && mount.dataPath != nil {
      if !task.paths.contains(where: { $0.target == mount.target && ($0.pins || $0.isSpread) }) {
        add(.mount(mount.source), upTo: .loss)
      }
    }
  }

  private mutating func addContainer(of task: ClusterTask, _ service: ServiceSpec) {
    let spec = task.spec
    if spec.network == .host { add(.hostNetwork, upTo: .reboot) }
    if let port = spec.ports.first(where: { !$0.isMesh }) { add(.nodePort(port.hostPort), upTo: .reboot) }
    if let device = spec.container.devices.first { add(.device(device), upTo: .rebalance) }
    guard service.isSingleContainer else {
      if !spec.followsCompose, spec.restart.condition == .none { add(.runsOnce, upTo: .rebalance) }
      return
    }
    if spec.restart.condition == .none { add(.runsOnce, upTo: .reboot) }
    // With these keys, the owner has said that the service may start on another node.
    let mayMove = service.isDisposable || service.defaultStandby != nil || !service.standbys.isEmpty
    add(.ownFiles, upTo: mayMove ? .rebalance : .reboot)
  }

  private mutating func addMounts(of task: ClusterTask, _ service: ServiceSpec) {
    for mount in task.spec.container.mounts where mount.kind != .tmpfs && !task.isSpread(at: mount.target) {
      if mount.readOnly, let path = mount.dataPath {
        add(.readPath(path), upTo: .rebalance)
      } else if mount.kind == .bind || !mount.readOnly && !(mount.isAnonymousVolume && service.isDisposable) {
        // A read-only volume is the copy of a small relative path, which any node gets, or has its own tie.
        add(.mount(mount.source.isEmpty ? mount.target : mount.source), upTo: .rebalance)
      }
    }
  }
}

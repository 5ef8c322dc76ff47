import ClusterModel
import ClusterStore

/// Which data and services have to change nodes together in a failover. Pure.
///
/// Unlike `DataTies` it follows shared networks, and does not follow data that stays behind: a monitor that reads
/// `/home` does not tie together every stack below it.
struct StandbyTies {
  struct Use {
    let target: String
    /// For a path inside a relative path, the record of the outer one.
    let record: ClusterVolume
    let writes: Bool
  }

  /// One slot of a service, or a global service.
  struct User {
    let service: ClusterService
    let slot: Int
    let uses: [Use]
  }

  let view: StoreView
  private(set) var users: [User] = []

  init(_ view: StoreView) {
    self.view = view
    let resolver = MountResolver(view)
    let anonymous = view.volumes.filter { $0.owner?.isCurrent == true }
    let shared = Set(view.services.map { $0.spec.task.networkOf.lowercased() })
    for service in view.services.sorted(by: { $0.spec.name < $1.spec.name }) where !service.deleting {
      let task = service.spec.task
      let own = anonymous.filter { $0.owner?.isOf(service) == true }
      let sharesNetwork = !task.networkOf.isEmpty || shared.contains(service.spec.name.lowercased())
      guard !own.isEmpty || !task.container.mounts.isEmpty || sharesNetwork else { continue }
      for slot in service.spec.mode.replicas.map({ 1...max($0, 1) }) ?? 0...0 {
        var uses = own.compactMap { volume -> Use? in
          guard let owner = volume.owner, owner.slot == slot, !task.container.covers(owner.target) else { return nil }
          return Use(target: owner.target, record: volume, writes: true)
        }
        // A global service reads whatever its node has, so it need not follow.
        for mount in task.container.mounts where slot > 0 || !mount.readOnly {
          for record in resolver.records(of: mount, slot: slot, service) where view.volume(record.id) != nil {
            uses.append(Use(target: mount.target, record: view.outermost(record), writes: !mount.readOnly))
          }
        }
        users.append(User(service: service, slot: slot, uses: uses))
      }
    }
  }

  /// The data that is tied to these records or this user, and all users of it.
  func closure(of start: [ClusterVolume], user first: User? = nil) -> (records: [ClusterVolume], users: [User]) {
    let node = start.lazy.compactMap(\.nodeID).first
    var records: [VolumeID: ClusterVolume] = [:]
    var found: [User] = []
    var rest = users
    var open = start
    while true {
      while let record = open.popLast() {
        guard record.obstacleToStandby == nil, node == nil || record.nodeID ?? node == node else { continue }
        if records.updateValue(record, forKey: record.id) == nil { open += dormantPeers(of: record) }
      }
      let split = rest.partition { user in
        user.service.id == first?.service.id && user.slot == first?.slot
          || user.uses.contains { records[$0.record.id] != nil }
          || found.contains { $0.joinsNetwork(of: user) || user.joinsNetwork(of: $0) }
      }
      if split == rest.count { break }
      found += rest[split...]
      open = rest[split...].flatMap(\.uses).map(\.record)
      rest.removeSubrange(split...)
    }
    return (records.values.sorted { $0.name < $1.name }, found.sorted { $0.service.spec.name < $1.service.spec.name })
  }

  /// A group stays together while its services are gone, as after `stack down`.
  private func dormantPeers(of record: ClusterVolume) -> [ClusterVolume] {
    guard let group = view.standbyGroup(of: record.id) else { return [] }
    let gone = Set(record.lastUsers.map(\.service).filter { view.service(named: $0)?.deleting != false })
    return view.volumes(of: group).filter { !gone.isDisjoint(with: $0.lastUsers.map(\.service)) }
  }
}

extension StandbyTies.User {
  /// A task joins the owner's task of its own slot, if there is one.
  fileprivate func joinsNetwork(of owner: Self) -> Bool {
    guard slot > 0, service.spec.task.networkOf.lowercased() == owner.service.spec.name.lowercased() else {
      return false
    }
    return slot == owner.slot || owner.service.spec.mode.replicas == 1
  }
}

extension StoreView {
  /// The outermost relative path that contains this path, whose copy covers it; else the record itself.
  func outermost(_ record: ClusterVolume) -> ClusterVolume {
    guard record.isPath, record.superseded == nil else { return record }
    let outer = volumes.filter { $0.isPath && $0.obstacleToStandby == nil && record.isInside($0) }
    return outer.min { ($0.path.count, $0.id) < ($1.path.count, $1.id) } ?? record
  }
}

extension ClusterVolume {
  /// Why this kind of data can have no standby.
  var obstacleToStandby: String? {
    if let superseded { return "it is superseded data; give \(superseded.volume) a standby instead" }
    if !options.isEmpty { return "it is a mount whose data Warren does not keep; use a plain volume" }
    if isPath, origin == nil { return "it is an absolute path; use a volume or a relative path" }
    return disposal != nil || owner?.isCurrent == false ? "no task will mount it again; see: warren volume list" : nil
  }
}

package import ClusterModel

/// The data side of scheduling: `demand` says where a task's data needs it to run, and `bind` records its placement.
package struct VolumeBinder {
  /// The requirements and preferences that a task's data puts on its node.
  struct Demand {
    var home = VolumeHome.anywhere
    /// The nodes that have a path which the task reads, if several do.
    var candidates: (nodes: [NodeID], path: String)?
    /// Data that the task stays with, and leaves behind only if that node is lost or excluded.
    var unpinned: ClusterVolume?
    /// The records that determine the task's node.
    var records: [ClusterVolume] = []
    var preferred: NodeID?
    /// The placement rules of the services that will have to follow the task to its node.
    var followers: [Placement] = []
    /// The nodes on which the task's new data could not get the standby that was requested.
    var avoided: Set<NodeID> = []
    /// Why the task has to wait, whatever the node.
    var obstacle: String?
  }

  private struct Bound {
    var volume: ClusterVolume
    let target: String
    let pins: Bool
    var isAnonymous = false
  }

  /// The changed records that have to be stored together with each placed task.
  private(set) var changed: [TaskID: [ClusterVolume]] = [:]
  /// The volumes by lower-case name.
  private var volumes: [String: ClusterVolume] = [:]
  /// The anonymous volumes by lower-case service name. Not by id, since a service may be deleted and created again.
  private var anonymous: [String: [ClusterVolume]] = [:]
  /// The pins made in this pass, not stored yet. A slot added during a blue-green update gets two tasks at once.
  private var newPins: [ServiceID: [Int: NodeID]] = [:]
  private var paths = PathRecords([])
  private var lockedPaths: [ClusterVolume] = []
  /// The lower-case names of the path records.
  private var pathNames: Set<String> = []
  /// The lower-case names of the services whose network another one shares.
  private var networkOwners: Set<String> = []
  private var nodes = NodeDirectory([])
  private var recordsPaths = false
  private var vitalManagers: Set<NodeID> = []
  private var nodesWithoutStandbys: Set<NodeID> = []
  private var isVerifying = false
  /// During the verification after a restore: the images that are known to have no `VOLUME`.
  private var plainImages: Set<String> = []
  private lazy var graph = makeGraph()
  private var writers: DepartingWriters?
  private let makeGraph: () -> DataGraph
  private let makeWriters: () -> DepartingWriters
  private let service: (ServiceID) -> ClusterService?
  private let tasks: (ServiceID) -> [ClusterTask]
  private let newID: () -> VolumeID

  package init(_ transaction: some ReconcilerTransaction, newID: @escaping () -> VolumeID) {
    for volume in transaction.volumes where !volume.isPath {
      volumes[volume.name.lowercased()] = volume
      guard let owner = volume.owner, !owner.isRenewed else { continue }
      anonymous[owner.serviceName.lowercased(), default: []].append(volume)
    }
    paths = PathRecords(transaction.volumes)
    lockedPaths = transaction.volumes.filter { Self.lock($0) != nil && $0.hostPath != nil }.sorted { $0.id < $1.id }
    pathNames = Set(transaction.volumes.filter(\.isPath).map { $0.name.lowercased() })
    networkOwners = Set(transaction.services.map { $0.spec.task.networkOf.lowercased() })
    recordsPaths = (try? FeatureLevel.dataRecords.require(ofManagersAmong: transaction.nodes)) != nil
    nodes = NodeDirectory(transaction.nodes)
    vitalManagers = transaction.nodes.vitalManagers
    nodesWithoutStandbys = Set(transaction.nodes.filter { $0.description.featureLevel < .availability }.map(\.id))
    isVerifying = transaction.isVerifyingData
    for task in transaction.tasks where isVerifying && task.status.state == .running {
      if task.status.anonymousVolumes.isEmpty { plainImages.insert(task.spec.container.image) }
    }
    makeGraph = { DataGraph(transaction) }
    makeWriters = { [nodes] in DepartingWriters(transaction.tasks, nodes: nodes, service: transaction.service) }
    service = transaction.service
    tasks = { Array(transaction.tasks(ofService: $0)) }
    self.newID = newID
  }

  /// Creates a binder for a cluster without volumes.
  package init() {
    makeGraph = { DataGraph(services: [], records: [], nodes: []) }
    makeWriters = { DepartingWriters([], nodes: NodeDirectory([])) { _ in nil } }
    service = { _ in nil }
    tasks = { _ in [] }
    newID = { .random() }
  }

  mutating func demand(of task: ClusterTask) -> Demand {
    let template = TaskTemplate(service: task.serviceID, name: task.serviceName, slot: task.slot)
    let names = task.slot > 0 ? task.spec.namedVolumes.compactMap { template.resolve($0.source)?.lowercased() } : []
    let named = names.compactMap { volumes[$0] }
    let earlier = anonymousVolumes(of: task)
    var demand = Demand(preferred: earlier.first?.nodeID, obstacle: (named + earlier).lazy.compactMap(Self.lock).first)
    let hasVolumes =
      !earlier.isEmpty || task.spec.container.mounts.contains { $0.kind == .volume || $0.dataPath != nil }
    if isVerifying, hasVolumes || !plainImages.contains(task.spec.container.image) {
      demand.obstacle = "the cluster was restored, and the nodes are being asked where its volumes are"
    }
    let current = earlier.filter { $0.owner.map { $0.isCurrent && !task.spec.container.covers($0.target) } == true }
    demand.records = named + current.filter { $0.standby != nil || Self.lock($0) != nil }
    guard task.slot > 0 else { return demand }
    if !task.isOneOff { demand.unpinned = current.first }
    if task.slot == 1, !task.isOneOff { demand.preferred = demand.preferred ?? service(task.serviceID)?.portNode }
    var anchors: [ClusterVolume] = []
    var holding = current
    for mount in task.spec.container.mounts {
      let claims = claims(of: task, for: mount)
      guard let first = claims.first else {
        demand.preferred = nodeOfStack(for: mount, of: task) ?? demand.preferred
        continue
      }
      demand.records += claims.filter { mount.createsSource || Self.lock($0) != nil }
      if claims.allSatisfy({ Self.lock($0) != nil }) { demand.obstacle = demand.obstacle ?? Self.lock(first) }
      // A one-off command must go to the claimed node. Elsewhere it would take the claim away from its service.
      if !mount.createsSource, !task.isOneOff {
        demand.preferred = demand.preferred ?? first.nodeID
        guard !mount.readOnly, demand.unpinned?.isPath != true else { continue }
        holding.removeAll { $0.nodeID != first.nodeID && isLeft($0, for: first, by: task) }
        demand.unpinned = holding.first { !isLeft($0, for: first, by: task) } ?? first
      } else if claims.allSatisfy({ $0.nodeID == first.nodeID }) {
        anchors.append(first)
      } else if !mount.readOnly, mount.createsSource {
        demand.obstacle = demand.obstacle ?? Self.choice(among: claims, of: first.path, for: task)
      } else {
        let nodes = claims.compactMap(\.nodeID).filter { demand.candidates?.nodes.contains($0) ?? true }
        demand.candidates = (nodes, first.path)
      }
    }
    let pin = service(task.serviceID)?.pins[task.slot] ?? newPins[task.serviceID]?[task.slot]
    // With a standby, an anonymous volume fails over, so its slot must not start empty elsewhere first.
    let guarded = holding.filter { $0.standby != nil }
    demand.home = VolumeHome(of: task.spec, volumes: named + guarded, paths: anchors, pin: pin)
    if demand.home == .anywhere, named.count(where: \.options.isShared) < names.count { followGroup(of: task, &demand) }
    if !task.spec.networkOf.isEmpty || networkOwners.contains(task.serviceName.lowercased()), !task.isOneOff {
      demand.unpinned = demand.unpinned ?? graph.dataInNetwork(of: task)
    }
    let declared = service(task.serviceID)?.spec.standbys ?? [:]
    let standbys = named.compactMap(\.standby) + Array(declared.values)
    demand.avoided = Set(standbys.compactMap(\.node))
    if !standbys.isEmpty { demand.avoided.formUnion(nodesWithoutStandbys) }
    if standbys.contains(where: { $0.failover == .auto }) { demand.avoided.formUnion(vitalManagers) }
    return demand
  }

  /// The message for a writer with claims on several nodes. The user chooses one: the scheduler does not guess.
  private static func choice(among claims: [ClusterVolume], of path: String, for task: ClusterTask) -> String {
    let nodes = claims.compactMap(\.nodeID).prefix(20).map { "node \($0)" }.joined(separator: " or ")
    let isOwn = claims.contains { $0.hasUser(task.serviceName, slot: task.slot) }
    let user = isOwn ? "\(task.serviceName).\(task.slot)" : task.serviceName
    return "its \(path) may be on \(nodes); choose with: warren volume adopt NODE:\(path) --service \(user)"
  }

  /// Whether the slot has abandoned this anonymous volume in favour of a path that it still mounts. A service that was
  /// deleted and created again has no earlier templates to show that, so the times of last use decide.
  private func isLeft(_ volume: ClusterVolume, for path: ClusterVolume, by task: ClusterTask) -> Bool {
    guard let owner = volume.owner, task.spec.container.mount(at: owner.target) == nil else { return false }
    return service(task.serviceID)?.mayMount(anonymousVolume: owner.target, after: tasks(task.serviceID)) == false
      || owner.serviceID != task.serviceID && path.usedAt ?? .epoch > volume.usedAt ?? .epoch
  }

  /// The node on which the stack has this path. If a deploy made no claim, writers follow the first one placed.
  private func nodeOfStack(for mount: Mount, of task: ClusterTask) -> NodeID? {
    guard let path = mount.dataPath, !mount.readOnly, let spec = service(task.serviceID)?.spec,
      spec.sharesPaths || task.slot == 1
    else { return nil }
    return paths.overlapping(path).first { $0.lastUsers.contains { $0.stack == spec.stack } }?.nodeID
  }

  /// The task's own data has no node yet, so it follows the data of any service that has to be on the same node.
  private mutating func followGroup(of task: ClusterTask, _ demand: inout Demand) {
    let group = graph.sameNode(slot: (task.serviceID, task.slot))
    // Volumes are looked up by name, because an earlier task of this pass may have created or placed one.
    let names = group.users.flatMap { $0.service.volumeNames(ofSlot: $0.slot) }
    let tied = (names + group.records.map(\.name)).compactMap { volumes[$0.lowercased()] }
    let anchors = group.users.flatMap { paths.anchors(of: $0.service.spec.name, slot: $0.slot, $0.service.spec.task) }
    let pinned = group.users.filter(\.service.spec.task.pinsSlots)
    let pin = anchors.isEmpty ? pinned.compactMap { $0.service.pins[$0.slot] }.first : nil
    let holding = tied.filter { $0.kind != .anonymous || $0.standby != nil } + anchors
    let home = VolumeHome(volumes: holding, pin: pin)
    if case .node(let node, _) = home {
      // New constraints win if only an earlier template ties the task here, and no standby holds another of its slots.
      let isHeld = holding.contains { $0.owner?.serviceID == task.serviceID && $0.standby != nil }
      let others = group.users.filter { $0.service.id != task.serviceID || isHeld && $0.slot != task.slot }
      let isFree = !task.spec.placement.constraints.isEmpty && !others.contains { mayShareData(task, with: $0) }
      demand.records += holding
      if isFree { demand.preferred = node } else { demand.home = home }
    }
    demand.preferred = demand.preferred ?? tied.first { $0.kind == .anonymous }?.nodeID
    demand.followers = Array(Set(group.users.map(\.service.spec.task.placement)))
  }

  /// Whether the task's own template may share data with `user`. The graph also counts a rollback's template.
  private func mayShareData(_ task: ClusterTask, with user: DataGraph.User) -> Bool {
    let template = TaskTemplate(service: task.serviceID, name: task.serviceName, slot: task.slot)
    let names = task.spec.namedVolumes.compactMap { template.resolve($0.source)?.lowercased() }
    return user.service.volumeNames(ofSlot: user.slot).contains(where: names.contains)
      || task.spec.container.mounts.contains { $0.dataPath != nil } || !anonymousVolumes(of: task).isEmpty
      || !task.spec.networkOf.isEmpty || networkOwners.contains(task.serviceName.lowercased())
  }

  /// Binds the task to its volumes and paths, and assigns this node to those that have none yet.
  /// - Returns: why the task cannot be placed on the node after all, or nil on success.
  mutating func bind(_ task: inout ClusterTask, to node: ClusterNode, now: Timestamp) -> String? {
    if let lock = lockOnPaths(of: task, on: node.id) { return lock }
    var bound: [Bound] = []
    for mount in task.spec.namedVolumes {
      let name = volumeName(for: mount, of: task, on: node)
      // Storing a second record of that name would fail the placement of every task.
      if pathNames.contains(name.lowercased()) { return "volume \(name) is a path now; deploy its Compose file again" }
      var volume = bound.first { $0.volume.name == name }?.volume ?? volume(named: name, for: task)
      if let lock = Self.lock(volume) { return lock }
      if let other = volume.nodeID, other != node.id { return "volume \(volume.name) is on node \(other)" }
      if !volume.options.isShared { volume.nodeID = node.id }
      if !task.isOneOff, !volume.options.isShared { volume.isOfGlobalService = task.slot == 0 }
      let template = TaskTemplate(service: task.serviceID, name: task.serviceName, slot: task.slot)
      let pins = template.resolve(mount.source) != nil && !volume.options.isShared
      bound.append(Bound(volume: volume, target: mount.target, pins: pins))
    }
    var placed = task
    placed.nodeID = node.id
    placed.dataFindings = []
    if task.slot == 0, let note = bound.lazy.compactMap({ [self] in noteOfFormerName(of: node, $0) }).first {
      placed.volumeNote = note
    }
    bound += bindAnonymousVolumes(of: &placed)
    let left = recordsPaths ? bindPaths(of: &placed, on: node.id, to: &bound) : []
    if bound.isEmpty, placed.spec.writableBinds.isEmpty {
      task.volumeNote = placed.volumeNote
      task.dataFindings = placed.dataFindings
      return nil
    }
    for index in bound.indices {
      bound[index].volume.bindings += 1
      bound[index].volume.usedAt = max(now, bound[index].volume.usedAt ?? now)
      if !bound[index].volume.isPath { bound[index].volume.addUser(user(task, slot: 0)) }
      var binding = VolumeBinding(bound[index].volume, at: bound[index].target, pins: bound[index].pins)
      // Another slot's anonymous volume may be mounted by its name.
      binding.isAnonymous = bound[index].isAnonymous
      if binding.path.isEmpty { placed.volumes.append(binding) } else { placed.paths.append(binding) }
    }
    let writers = writers ?? makeWriters()
    self.writers = writers
    if let obstacle = writers.obstacle(to: placed) { return obstacle }
    task = placed
    for volume in left + bound.map(\.volume) {
      if volume.isPath { paths.set(volume) } else { volumes[volume.name.lowercased()] = volume }
      changed[task.id, default: []].append(volume)
    }
    return nil
  }

  mutating func notePin(of placed: ClusterTask) {
    if placed.spec.pinsSlots, !placed.isOneOff { newPins[placed.serviceID, default: [:]][placed.slot] = placed.nodeID }
  }

  /// A note for a machine that rejoined under a new name: a global service's volume is per node, so it starts empty.
  private func noteOfFormerName(of node: ClusterNode, _ new: Bound) -> String? {
    guard !new.volume.hasData, new.volume.options.isEmpty else { return nil }
    let base = new.volume.name.lowercased().prefix { $0 != "@" }
    let former = volumes.filter { name, volume in
      guard name.prefix(while: { $0 != "@" }) == base, volume.hasData, let id = volume.nodeID else { return false }
      return nodes[id].map { $0.state == .down && $0.description.hostname == node.description.hostname } ?? true
    }
    guard let old = former.values.max(by: { ($0.usedAt ?? .epoch, $0.name) < ($1.usedAt ?? .epoch, $1.name) }),
      let id = old.nodeID
    else { return nil }
    return "started with a new \(new.target); if this machine was node \(id), its data is kept in volume \(old.name); "
      + "to use that: warren volume adopt \(old.dataID) --name \(new.volume.name)"
  }

  private func bindAnonymousVolumes(of task: inout ClusterTask) -> [Bound] {
    var bound: [Bound] = []
    var left: ClusterVolume?
    if task.isOneOff {
      let own = anonymousVolumes(of: task).first { $0.owner.map { !task.spec.container.covers($0.target) } == true }
      guard let own, let path = own.owner?.target else { return [] }
      task.volumeNote = "has a new \(path); for that of \(task.serviceName), add --volume \(own.name):\(path)"
      return []
    }
    for var volume in anonymousVolumes(of: task) {
      guard let owner = volume.owner, !bound.contains(where: { $0.target == owner.target }) else { continue }
      if volume.nodeID == task.nodeID, !task.spec.container.covers(owner.target) {
        volume.owner?.serviceID = task.serviceID
        bound.append(Bound(volume: volume, target: owner.target, pins: volume.standby != nil, isAnonymous: true))
      } else if owner.isCurrent {
        left = left ?? volume
        task.dataFindings.append(volume.finding(.dataLeftBehind, "\(volume.placeText) is left behind"))
      }
    }
    if let left, let path = left.owner?.target, let home = left.nodeID {
      task.volumeNote = "started without its earlier \(path), which is kept in volume \(left.name) on node \(home)"
    }
    return bound
  }

  /// Gives every path that the task writes to a record. A read-only path is bound only if the slot has a claim on it.
  /// - Returns: the records on other nodes that the slot gives up.
  private func bindPaths(of task: inout ClusterTask, on node: NodeID, to bound: inout [Bound]) -> [ClusterVolume] {
    var left: [ClusterVolume] = []
    for mount in task.spec.container.mounts {
      guard let path = mount.dataPath else { continue }
      let claims = claims(of: task, for: mount)
      let claimed = claims.first { $0.nodeID == node }
      if mount.readOnly, claimed == nil { continue }
      // A path that only a one-off command mounts is not its service's data.
      let isExtra = task.isOneOff && service(task.serviceID)?.spec.task.writtenPaths.contains(path) != true
      if isExtra, claimed == nil { continue }
      let existing =
        bound.first { $0.volume.path == path }?.volume
        ?? (claims + paths[path]).first { $0.nodeID == node && $0.path == path }
      var record = existing ?? ClusterVolume(id: newID(), path: path, on: node)
      let isShared = claims.isEmpty && service(task.serviceID)?.spec.sharesPaths == true
      if !record.hasUser(task.serviceName, slot: 0) { record.addUser(user(task, slot: isShared ? 0 : task.slot)) }
      let pins = mount.createsSource && claims.allSatisfy { $0.nodeID == node }
      bound.append(Bound(volume: record, target: mount.target, pins: pins))
      guard claimed == nil, task.slot > 0, var old = claims.first, let home = old.nodeID else { continue }
      task.volumeNote = "started without its earlier \(mount.target), which is kept in \(path) on node \(home)"
      task.dataFindings.append(old.finding(.dataLeftBehind, "\(old.placeText) is left behind"))
      old.removeUser(task.serviceName, slot: task.slot)
      left.append(old)
    }
    return left
  }

  private func claims(of task: ClusterTask, for mount: Mount) -> [ClusterVolume] {
    guard let path = mount.dataPath else { return [] }
    let claims = paths.claims(of: task.serviceName, slot: task.slot, on: path)
    guard claims.isEmpty, mount.readOnly, task.slot > 0, !task.spec.pinsSlots, task.spec.namedVolumes.isEmpty,
      anonymousVolumes(of: task).allSatisfy({ $0.standby == nil }),
      task.spec.container.mounts.compactMap(\.dataPath).allSatisfy({
        paths.claims(of: task.serviceName, slot: task.slot, on: $0).isEmpty
      }),
      task.spec.placement.constraints.isEmpty, let stack = service(task.serviceID)?.spec.stack
    else { return claims }
    // Warren 0.2.0 recorded no claims for read-only mounts, so such a task follows its stack's writer of the path.
    return paths.overlapping(path).filter { $0.lastUsers.contains { $0.stack == stack } }
  }

  private func user(_ task: ClusterTask, slot: Int) -> ClusterVolume.User {
    ClusterVolume.User(service: task.serviceName, stack: service(task.serviceID)?.spec.stack ?? "", slot: slot)
  }

  private func volume(named name: String, for task: ClusterTask) -> ClusterVolume {
    if let volume = volumes[name.lowercased()] { return volume }
    var volume = ClusterVolume(id: newID(), name: name)
    volume.labels[ServiceSpec.stackLabel] = service(task.serviceID)?.spec.labels[ServiceSpec.stackLabel]
    // A global service's volume on each further node gets the options and the origin of its first volume.
    if task.slot == 0, let mark = name.lastIndex(of: "@"), let first = volumes[name[..<mark].lowercased()] {
      volume.options = first.options
      volume.origin = first.origin
    }
    return volume
  }

  /// A global service has a volume on each node. The first has the plain name, so that other services can share it.
  private func volumeName(for mount: Mount, of task: ClusterTask, on node: ClusterNode) -> String {
    let name = TaskTemplate(task, on: node).expand(mount.source)
    let own = "\(name)@\(node.id)"
    guard task.slot == 0 else { return name }
    return volumes[own.lowercased()] == nil && [nil, node.id].contains(volumes[name.lowercased()]?.nodeID) ? name : own
  }

  /// The anonymous volumes of the task's slot: the current ones first, and among those the most recently used.
  private func anonymousVolumes(of task: ClusterTask) -> [ClusterVolume] {
    let own = (anonymous[task.serviceName.lowercased()] ?? []).filter {
      $0.owner?.slot == task.slot && (task.slot > 0 || $0.nodeID == task.nodeID)
    }
    let rank = { (volume: ClusterVolume) in volume.owner?.isCurrent == true ? 0 : 1 }
    return own.sorted { (rank($0), $1.usedAt ?? .epoch, $0.name) < (rank($1), $0.usedAt ?? .epoch, $1.name) }
  }

  /// A restore replaces a directory's whole content, so its lock also blocks mounts of paths above and below it.
  private func lockOnPaths(of task: ClusterTask, on node: NodeID) -> String? {
    for path in task.spec.container.mounts.compactMap(\.dataPath) {
      let record = lockedPaths.first { $0.nodeID == node && $0.hostPath?.overlaps(path: path) == true }
      if let record { return Self.lock(record) }
    }
    return nil
  }

  private static func lock(_ volume: ClusterVolume) -> String? {
    if let transfer = volume.transfer { return "volume \(volume.name) is being \(transfer.action)" }
    let name = volume.name == volume.path ? volume.id.rawValue : volume.name
    let subject = volume.isPath ? volume.path : "volume \(volume.name)"
    switch volume.hold {
    case nil: return nil
    case .lost:
      return "\(subject) waits for its data, which was on a lost machine; if 'warren operation list' shows no restore, "
        + "run 'warren backup restore --lost', or start without it: warren volume release \(name)"
    case .switching:
      return "\(subject) is being restored; if 'warren operation list' shows no restore, "
        + "run: warren backup restore \(name)"
    }
  }
}

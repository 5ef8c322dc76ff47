import ClusterModel

/// Tells the scheduler where a task may run, given its volumes and paths. If the data exists, the task must run on the
/// data's node (`SlotData`). Otherwise the task may run on any node that is suitable for the new data. A task never
/// silently gets an empty directory in place of existing data; it waits for the user to choose.
struct DataGuard {
  /// The requirements and preferences that a task's data puts on its node.
  struct Demand {
    var home = VolumeHome.anywhere
    /// If the task reads a path that exists on several nodes: those nodes, and the path.
    var candidates: (nodes: [NodeID], path: String)?
    /// The records that determine the task's node.
    var records: [ClusterVolume] = []
    var preferred: NodeID?
    /// The placement rules of the services that share data with the task, and so will have to run on the same node.
    var followers: [Placement] = []
    var followerContainers: [ContainerSpec] = []
    /// The nodes on which the task's new data could not get the standby that was requested.
    var avoided: Set<NodeID> = []
    /// The nodes that have not reported their data since the cluster was restored.
    var awaited: Set<NodeID> = []
    /// A reason why the task cannot start on any node yet.
    var obstacle: String?
    /// The commands with which the operator could unblock the task.
    var choices: [Finding] = []

    /// Requires the task to run on the record's node, unless other data has already fixed its node.
    fileprivate mutating func follow(_ record: ClusterVolume?) {
      guard home == .anywhere, let record else { return }
      home = VolumeHome(volumes: [record], pin: nil)
      records.append(record)
    }
  }

  private static let mostChoices = 16

  /// The bindings, including the changes made for earlier tasks of this scheduling pass.
  var bindings = DataBindings([], nodes: [])
  private(set) var recovery: DataRecovery?
  /// The nodes to which this scheduling pass has tied slots, before that is stored. A slot added during a blue-green
  /// update gets two tasks in one pass, and both must go to the same node.
  private var newPins: [ServiceID: [Int: NodeID]] = [:]
  private var vitalManagers: Set<NodeID> = []
  private var isVerifying = false
  /// The images known to declare no `VOLUME`. Their tasks need not wait for the check of data after a restore.
  private var plainImages: Set<String> = []
  private lazy var graph = makeGraph()
  private let makeGraph: () -> DataGraph
  let service: (ServiceID) -> ClusterService?
  private let tasks: (ServiceID) -> [ClusterTask]
  private let isNetworkOwner: (String) -> Bool

  init(_ transaction: some ReconcilerTransaction) {
    bindings = DataBindings(transaction.volumes, nodes: [])
    bindings.nodes = transaction.nodeDirectory
    recovery = transaction.dataRecovery
    vitalManagers = transaction.nodes.vitalManagers
    isVerifying = transaction.isVerifyingData
    if isVerifying {
      let plain = transaction.tasks.filter { $0.status.state == .running && $0.status.anonymousVolumes.isEmpty }
      plainImages = Set(plain.map(\.spec.container.image))
    }
    makeGraph = { DataGraph(transaction) }
    service = transaction.service
    tasks = { Array(transaction.tasks(ofService: $0)) }
    isNetworkOwner = transaction.isNetworkOwner
  }

  init() {
    makeGraph = { DataGraph(services: [], records: [], nodes: []) }
    service = { _ in nil }
    tasks = { _ in [] }
    isNetworkOwner = { _ in false }
  }

  func slot(of task: ClusterTask) -> DataSlot { DataSlot(task, of: service(task.serviceID)) }

  private func data(of slot: DataSlot) -> SlotData {
    let service = service(slot.serviceID)
    let pin = service?.pins[slot.number] ?? newPins[slot.serviceID]?[slot.number]
    return SlotData(of: slot, service: service, tasks: tasks(slot.serviceID), pin: pin, in: bindings)
  }

  mutating func demand(of task: ClusterTask) -> Demand {
    let slot = slot(of: task)
    var demand = demand(of: task, in: slot)
    if demand.obstacle == nil, let recovery {
      demand.awaited = recovery.awaited
      demand.choices = Array(DataChoices.open(for: slot, in: bindings, recovery).prefix(Self.mostChoices))
      if !demand.choices.isEmpty {
        demand.obstacle = DataChoices.message(of: demand.choices, awaiting: recovery.awaited)
      }
    }
    guard demand.choices.isEmpty else { return demand }
    let placed = demand.records.filter { $0.nodeID != nil || $0.hold != nil }.distinct(by: \.id)
    demand.choices = Array(DataChoices.holding(placed, slot, in: bindings).prefix(Self.mostChoices))
    return demand
  }

  /// The commands that would unblock the pending replacement of `writer`. With start-first order, `writer` keeps
  /// running until that replacement starts.
  mutating func choices(ofSuccessorOf writer: ClusterTask) -> [Finding] {
    let successor = tasks(writer.serviceID).first { $0.slot == writer.slot && $0.isMeantToRun && !$0.isPlaced }
    return successor.map { demand(of: $0).choices.filter { $0.remedy != nil } } ?? []
  }

  private mutating func demand(of task: ClusterTask, in slot: DataSlot) -> Demand {
    let names = task.slot > 0 ? task.spec.namedVolumes.compactMap(slot.volumeName) : []
    let named = names.compactMap(volume)
    let earlier = anonymousVolumes(of: task)
    var demand = Demand(preferred: earlier.first?.nodeID, obstacle: (named + earlier).lazy.compactMap(Self.lock).first)
    // A rebalance would move nothing if the new task went back to its cache.
    if let service = service(task.serviceID), service.spec.isDisposable, service.isRolling,
      service.rollout?.isRebalance == true
    {
      demand.preferred = nil
    }
    let hasVolumes =
      !earlier.isEmpty || task.spec.container.mounts.contains { $0.kind == .volume || $0.dataPath != nil }
    if isVerifying, hasVolumes || !plainImages.contains(task.spec.container.image) {
      demand.obstacle = "the cluster was restored, and the nodes are being asked where its volumes are"
    }
    let current = earlier.filter { $0.owner.map { $0.isCurrent && !task.spec.container.covers($0.target) } == true }
    let local = named.filter { !$0.isSpread(for: slot.service) }
    demand.records = local + current.filter { $0.standby != nil || Self.lock($0) != nil }
    guard task.slot > 0 else { return demand }
    if task.slot == 1, !task.isOneOff { demand.preferred = demand.preferred ?? service(task.serviceID)?.portNode }
    let data = data(of: slot)
    demand.home = data.homeOfVolumes
    demand.records += data.anonymous + data.pinned.filter(\.isPath)
    addPaths(of: task, in: slot, to: &demand)
    addSharedStorage(of: slot, to: &demand)
    var sharers: [SlotData] = []
    if demand.home == .anywhere, named.count - local.count < names.count {
      sharers = followGroup(of: task, &demand).map(self.data)
    }
    demand.follow(sharers.flatMap(\.anonymous).first)
    demand.follow(([data] + sharers).flatMap(\.expectedPaths).first)
    if demand.home == .anywhere, !task.isOneOff, sharesNetwork(task), let tie = graph.tieInNetwork(of: task),
      let record = tie.data.flatMap({ bindings.record($0.volumeID) })
    {
      if bindings.holds(slot, beside: record, upTo: tie.limit) { demand.follow(record) }
    }
    // A slot added during a rollout starts on the old revision. Prefer the node that has the data for the new revision,
    // so that the slot's anonymous volumes are created on that node too.
    if demand.home == .anywhere, let service = service(task.serviceID), service.revision != task.revision {
      demand.preferred = self.data(of: DataSlot(service, task.slot)).home.node ?? demand.preferred
    }
    var standbys = named.compactMap(\.standby) + declaredStandbys(of: task.serviceID, task.spec)
    // The data of the services that share the task's network will be on its node too.
    for user in sharesNetwork(task) ? graph.sameNode(slot: (task.serviceID, task.slot)).users : [] {
      standbys += user.service.volumeNames(ofSlot: user.slot).compactMap { volume(named: $0)?.standby }
      standbys += declaredStandbys(of: user.service.id, user.service.spec.task)
    }
    demand.avoided = Set(standbys.compactMap(\.node))
    if standbys.contains(where: \.failover.hasFence) { demand.avoided.formUnion(vitalManagers) }
    return demand
  }

  /// The policies in the spec of the task's service. A default counts only if the task writes to a volume, so that
  /// services without data still use all nodes.
  private func declaredStandbys(of id: ServiceID, _ task: TaskSpec) -> [StandbyPolicy] {
    guard let spec = service(id)?.spec else { return [] }
    let written = task.container.mounts.filter { $0.kind == .volume && !$0.readOnly }
    return Array(spec.standbys.values) + written.compactMap { spec.defaultStandby(at: $0.target) }
  }

  /// Adds the requirements of the task's bind mounts to `demand`: which nodes have the paths, and any locks on them.
  private mutating func addPaths(of task: ClusterTask, in slot: DataSlot, to demand: inout Demand) {
    for mount in task.spec.container.mounts {
      guard let path = mount.dataPath else { continue }
      var records = paths(of: mount, for: task, in: slot)
      if records.first?.isSpread(for: slot.service) == true { continue }
      if records.isEmpty, let root = bindings.paths.relativeRoot(of: path, in: task.spec) { records = [root] }
      guard let first = records.first else {
        if !mount.readOnly { demand.preferred = nodeOfStack(around: path, for: slot) ?? demand.preferred }
        requireEvident(path, for: slot, &demand)
        continue
      }
      demand.records += records.filter { mount.createsSource || Self.lock($0) != nil }
      if records.allSatisfy({ Self.lock($0) != nil }) { demand.obstacle = demand.obstacle ?? Self.lock(first) }
      if !mount.createsSource, !task.isOneOff {
        demand.preferred = mount.readOnly ? demand.preferred ?? first.nodeID : first.nodeID
      } else if records.allSatisfy({ $0.nodeID == first.nodeID }) {
        demand.follow(first)
      } else {
        let nodes = records.compactMap(\.nodeID).filter { demand.candidates?.nodes.contains($0) ?? true }
        demand.candidates = (nodes, first.path)
      }
    }
  }

  private func addSharedStorage(of slot: DataSlot, to demand: inout Demand) {
    for record in slot.task.container.mounts.flatMap({ bindings.records(of: $0, for: slot) }) {
      guard let shared = record.shared else { continue }
      let name = record.hostPath ?? "volume \(record.name)"
      if !record.isSpread(for: slot.service) {
        if shared.isMoving {
          demand.obstacle = demand.obstacle ?? "the writers of \(name) are moving; the old ones stop first"
        }
        continue
      }
      demand.obstacle = demand.obstacle ?? Self.lock(record)
      guard !shared.mounts.isEmpty else { continue }
      let nodes = shared.mounts.keys.filter {
        shared.isUsable(on: $0) && demand.candidates?.nodes.contains($0) != false
      }
      demand.candidates = (nodes.sorted(), name)
      if nodes.isEmpty { demand.obstacle = demand.obstacle ?? "no node has the file system of \(name) mounted" }
    }
  }

  private func sharesNetwork(_ task: ClusterTask) -> Bool {
    !task.spec.networkOf.isEmpty || isNetworkOwner(task.serviceName)
  }

  /// Blocks the task until the user picks a node, if the slot has data at `path` on several nodes (possible in 0.4.0).
  private func requireEvident(_ path: String, for slot: DataSlot, _ demand: inout Demand) {
    let used = bindings.paths[path].filter { $0.hasUser(slot.service, slot: slot.user.slot) }.compactMap(\.nodeID)
    guard Set(used).count > 1, slot.task.createdPaths.contains(path) else { return }
    let choice = DataChoices.node(of: path, for: slot)
    let nodes = used.prefix(20).map { "node \($0)" }.joined(separator: " or ")
    demand.obstacle = "its \(path) may be on \(nodes); \(choice.text)"
    demand.choices = [choice]
  }

  /// The best node for a written path that no command could place, because no node fitted at the time. That is the node
  /// on which the same stack has an overlapping path, or else the node of a task of the stack that reads this path.
  private mutating func nodeOfStack(around path: String, for slot: DataSlot) -> NodeID? {
    guard slot.sharesPaths || slot.number == 1 else { return nil }
    let nested = bindings.paths.overlapping(path).first { $0.lastUsers.contains { $0.stack == slot.stack } }
    if let nested { return nested.nodeID }
    guard let stack = slot.stack else { return nil }
    let members = graph.users.filter { $0.slot == 1 && $0.service.spec.stack == stack }.map(\.service)
    let readers = members.filter { $0.spec.task.reads(around: path) }
    return readers.flatMap { tasks($0.id) }.filter { $0.isMeantToRun && $0.isPlaced }.compactMap(\.nodeID).min()
  }

  /// Directs a task whose own data has no node yet to the node that holds the data of related services, which must run
  /// on the same node as the task.
  /// - Returns: the slots that mount one of the task's volumes.
  private mutating func followGroup(of task: ClusterTask, _ demand: inout Demand) -> [DataSlot] {
    let group = graph.sameNode(slot: (task.serviceID, task.slot))
    // Volumes are looked up by name, because an earlier task of this pass may have created or placed one.
    let names = group.users.flatMap { $0.service.volumeNames(ofSlot: $0.slot) }
    let tied = (names + group.records.map(\.name)).compactMap(volume).filter { volume in
      group.users.contains { !volume.isSpread(for: $0.service.spec.name) }
    }
    let anchors = group.users.flatMap { bindings.anchors(of: DataSlot($0.service, $0.slot)) }
    let pinned = group.users.filter(\.service.spec.task.pinsSlots)
    let pin = anchors.isEmpty ? pinned.compactMap { $0.service.pins[$0.slot] }.first : nil
    let holding = tied.filter { $0.kind != .anonymous || $0.standby != nil } + anchors
    let home = VolumeHome(volumes: holding, pin: pin)
    if case .node(let node, _) = home {
      // The node is normally required. It is only preferred if the task has its own constraints and shares no data with
      // the other slots: those of other services, and those of its own service if a standby ties that service here.
      let isHeld = holding.contains { $0.owner?.serviceID == task.serviceID && $0.standby != nil }
      let others = group.users.filter { $0.service.id != task.serviceID || isHeld && $0.slot != task.slot }
      let isFree = !task.spec.placement.constraints.isEmpty && !others.contains { mayShareData(task, with: $0) }
      demand.records += holding
      if isFree { demand.preferred = node } else { demand.home = home }
    }
    demand.preferred = demand.preferred ?? tied.first { $0.kind == .anonymous }?.nodeID
    demand.followers = Array(Set(group.users.map(\.service.spec.task.placement)))
    demand.followerContainers = group.users.map(\.service).distinct(by: \.id).map(\.spec.task.container)
    let own = slot(of: task).volumeNames
    let slots = group.users.filter { $0.service.dataSlots.contains($0.slot) }.map { DataSlot($0.service, $0.slot) }
    // The group includes slots that only a rollback would tie to the task. If its data is on several nodes, follow the
    // slots that are tied to the task now.
    if case .conflict = home {
      let others = slots.linked(toVolumes: own).filter { $0.serviceID != task.serviceID }
      demand.follow(others.flatMap { data(of: $0).pinned }.first { $0.nodeID != nil })
    }
    return slots.filter { !$0.volumeNames.isDisjoint(with: own) }
  }

  /// Whether the task, as specified now, may share data with `user`. `DataGraph` cannot answer this, because it also
  /// includes the mounts of the revision that a rollback would restore.
  private func mayShareData(_ task: ClusterTask, with user: DataGraph.User) -> Bool {
    let template = TaskTemplate(service: task.serviceID, name: task.serviceName, slot: task.slot)
    let names = task.spec.namedVolumes.compactMap { template.resolve($0.source)?.lowercased() }
    return user.service.volumeNames(ofSlot: user.slot).contains(where: names.contains)
      || task.spec.container.mounts.contains { $0.dataPath != nil } || !anonymousVolumes(of: task).isEmpty
      || sharesNetwork(task)
  }

  mutating func notePin(of placed: ClusterTask) {
    if placed.needsPin, !placed.isOneOff { newPins[placed.serviceID, default: [:]][placed.slot] = placed.nodeID }
  }

  func volume(named name: String) -> ClusterVolume? { bindings.record(named: name).flatMap { $0.isPath ? nil : $0 } }

  func paths(of mount: Mount, for task: ClusterTask, in slot: DataSlot) -> [ClusterVolume] {
    guard let path = mount.dataPath else { return [] }
    let records = bindings.records(of: mount, for: slot)
    guard records.isEmpty, mount.readOnly, task.slot > 0, !task.spec.pinsSlots, task.spec.placement.constraints.isEmpty,
      data(of: slot).home == .anywhere,
      task.spec.container.mounts.allSatisfy({ bindings.records(of: $0, for: slot).isEmpty })
    else { return records }
    // No deploy has recorded a node for this read-only path, so use the overlapping paths of the task's stack.
    return bindings.paths.overlapping(path).filter { $0.lastUsers.contains { $0.stack == slot.stack } }
  }

  /// The anonymous volumes of the task's slot: the current ones first, and among those the most recently used.
  func anonymousVolumes(of task: ClusterTask) -> [ClusterVolume] {
    let own = bindings.anonymousVolumes(of: slot(of: task)).filter {
      $0.owner?.isRenewed == false && (task.slot > 0 || $0.nodeID == task.nodeID)
    }
    return own.filter { $0.owner?.isCurrent == true } + own.filter { $0.owner?.isCurrent != true }
  }

  static func lock(_ volume: ClusterVolume) -> String? {
    if let transfer = volume.transfer { return "volume \(volume.name) is being \(transfer.action)" }
    let name = volume.argument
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

extension TaskSpec {
  fileprivate func reads(around path: String) -> Bool {
    container.mounts.contains { $0.readOnly && $0.dataPath?.overlaps(path: path) == true }
  }
}

extension DataSlot {
  fileprivate var volumeNames: Set<String> { Set(task.namedVolumes.compactMap(volumeName).map { $0.lowercased() }) }
}

extension [DataSlot] {
  /// The slots that mount one of these volumes, or share a volume with such a slot, directly or through other slots.
  fileprivate func linked(toVolumes names: Set<String>) -> [DataSlot] {
    let users = filter { !$0.volumeNames.isDisjoint(with: names) }
    let reached = names.union(users.flatMap(\.volumeNames))
    return reached == names ? users : linked(toVolumes: reached)
  }
}

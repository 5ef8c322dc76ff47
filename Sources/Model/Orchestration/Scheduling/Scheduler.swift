package import ClusterModel

/// Places pending tasks on nodes.
///
/// 1. A task whose data is on a node goes there, or waits (see `SlotData` and `DataGuard`).
/// 2. Otherwise it goes to its preferred node, if it has one and that node passes every `PlacementFilter`.
/// 3. Otherwise it goes to the least loaded node that passes. Load is the service's task count in the node's spread
///    group, then its task count on the node, then the node's total task count. The node id breaks ties. A node comes
///    last if tasks failed there recently, or if its manager would have to give up a port.
///
/// Room that a failover needs is held for it (`RoomClaim`). A task that fits nowhere stays pending, with the reason
/// in its status message.
package enum Scheduler {
  /// Identifies a slot whose old task was stopped by the rollout to `revision`.
  private struct Turn: Hashable {
    var service: ServiceID
    var slot: Int
    var revision: UInt64
  }

  private enum Choice {
    case node(Int)
    case wait(String, LossCause = .data)
  }

  package struct Pass {
    /// The tasks that were placed, or are pending for a new reason.
    package var changed: [ClusterTask] = []
    /// The volume records to store with each task.
    package var volumes: [TaskID: [ClusterVolume]] = [:]
    /// When to retry tasks whose image did not support a node's platform.
    package var tryAgainAt: Timestamp?
    /// What each pending task lacks.
    package var causes: [TaskID: LossCause] = [:]
    /// The tasks that were told to stop, to make way for a failover.
    package var makingWay: [ClusterTask] = []
  }

  /// Makes the same pass as over all tasks, but reads only those that can affect a pending task's place.
  package static func placement(
    in transaction: some ReconcilerTransaction, now: Timestamp, newID: @escaping () -> VolumeID
  ) -> Pass {
    let pending = transaction.tasks(with: .pending).filter(\.isMeantToRun)
    if pending.isEmpty { return Pass() }
    let claims = transaction.roomClaims
    // A claim may move any task of its node.
    let tasks = claims.isEmpty ? tasks(affecting: pending, in: transaction) : Array(transaction.tasks)
    return placement(
      of: tasks, nodes: transaction.nodes, occupancy: transaction.occupancy,
      volumes: VolumeBinder(transaction, newID: newID), claims: claims,
      spareImageNode: { transaction.service($0)?.spareImageNode }, now: now)
  }

  /// The tasks that count for more than their `Occupancy`.
  private static func tasks(affecting pending: [ClusterTask], in transaction: some ReconcilerTransaction)
    -> [ClusterTask]
  {
    let owners = pending.compactMap { transaction.service(named: $0.spec.networkOf)?.id }
    let services = Set(pending.map(\.serviceID) + owners)
    var others = transaction.tasks(with: .hasFailed)
    if pending.contains(where: { !$0.spec.ports.isEmpty }) { others += transaction.tasks(with: .holdsPorts) }
    return services.sorted().flatMap { transaction.tasks(ofService: $0) + transaction.runs(ofService: $0) }
      + others.filter { !services.contains($0.serviceID) }.distinct(by: \.id)
  }

  /// Makes one scheduling pass.
  /// - Parameter occupancy: needed if `tasks` are not all tasks of the cluster.
  package static func placement(
    of tasks: some Sequence<ClusterTask>, nodes: some Sequence<ClusterNode>, occupancy: ((NodeID) -> Occupancy)? = nil,
    volumes: @autoclosure () -> VolumeBinder = VolumeBinder(), claims: @autoclosure () -> [RoomClaim] = [],
    spareImageNode: (ServiceID) -> NodeID? = { _ in nil }, now: Timestamp
  ) -> Pass {
    var load = ClusterLoad(nodes: nodes)
    var pending: [ClusterTask] = []
    var taken: Set<Turn> = []
    var retired: [ServiceID: [Int: [ClusterTask]]] = [:]
    // A task on a lost node is not retired until its replacement is up.
    var placed: [ServiceID: [ClusterTask]] = [:]
    for task in tasks {
      if task.isPlaced, spareImageNode(task.serviceID) != nil { placed[task.serviceID, default: []].append(task) }
      if task.supersededBy != 0 {
        taken.insert(Turn(service: task.serviceID, slot: task.slot, revision: task.supersededBy))
      }
      if task.retiredAt != nil { retired[task.serviceID, default: [:]][task.slot, default: []].append(task) }
      if task.status.state != .pending { load.add(task, now: now) } else if task.isMeantToRun { pending.append(task) }
    }
    var pass = Pass()
    if pending.isEmpty { return pass }
    if let occupancy { load.setOccupancy(occupancy) }
    var binder = volumes()
    for claim in claims() {
      guard case .held(let makingWay) = claim.hold(in: &load), claim.isDue else { continue }
      for var task in makingWay {
        task.desiredState = .shutdown
        task.retiredAt = now
        // As in a rollout, its replacement is then placed before other pending tasks.
        task.supersededBy = task.revision
        pass.makingWay.append(task)
      }
    }
    // The replacement of a task that a rollout stopped is placed first. If another pending task took the freed
    // capacity, the rollout would stall, and its service would be a replica short.
    let successors = Set(
      pending.lazy.filter { taken.contains(Turn(service: $0.serviceID, slot: $0.slot, revision: $0.revision)) }.map(
        \.id))
    let readers = Set(pending.lazy.filter(\.spec.onlyReadsPaths).map(\.id))
    let order = pending.sorted { left, right in
      let (isSuccessor, isOther) = (successors.contains(left.id), successors.contains(right.id))
      // Place a task that joins another task's network namespace last, because the namespace's owner must come first.
      if left.spec.networkOf.isEmpty != right.spec.networkOf.isEmpty { return left.spec.networkOf.isEmpty }
      if isSuccessor != isOther { return isSuccessor }
      // Place writers of a host path before its readers: the writer may decide which node holds the path.
      if readers.contains(left.id) != readers.contains(right.id) { return readers.contains(right.id) }
      return isEarlier(left, right)
    }
    for task in order {
      let earlier = retired[task.serviceID]?[task.slot] ?? []
      let ended = predecessorWithFiles(of: task, among: earlier)
      let former = placed[task.serviceID]?.filter { $0.slot == task.slot }.min(by: ServicePlanner.isNewer)?.nodeID
      let spare = spareImageNode(task.serviceID).flatMap { takesOver($0, from: former, for: task, load) ? $0 : nil }
      let preferred = spare ?? ended?.nodeID ?? nodeWithImage(of: task, after: earlier)
      var next = task
      pass.causes[task.id] = place(
        &next, preferring: task.run?.preferredNode ?? preferred,
        avoiding: task.predecessorThatFailed(among: earlier)?.nodeID, on: &load, &binder, now: now)
      if let ended, next.isPlaced, next.nodeID == ended.nodeID { next.inheritsFilesOf = ended.filesID }
      if next != task { pass.changed.append(next) }
      if next.status.state == .pending, let since = load.mismatches(of: task).values.min() {
        let due = since + ClusterLoad.failureMemory
        pass.tryAgainAt = min(pass.tryAgainAt ?? due, due)
      }
    }
    pass.volumes = binder.changed
    return pass
  }

  /// The nodes on which the service's next task could be placed now, ignoring its data. The best node comes first.
  package static func nodes(
    fitting service: ClusterService, beside tasks: some Sequence<ClusterTask>, nodes: some Sequence<ClusterNode>,
    now: Timestamp
  ) -> [NodeID] {
    var load = ClusterLoad(nodes: nodes)
    // The service's own tasks are not counted, because they free their resources when they are replaced.
    for task in tasks where task.status.state != .pending && task.serviceID != service.id { load.add(task, now: now) }
    let task = ClusterTask(nextOf: service, slot: 1)
    return load.candidates(for: task).sorted { $0.1 < $1.1 }.map { load.nodes[$0.0].node.id }
  }

  /// The ended task that this task runs again, if it has left its files for that.
  private static func predecessorWithFiles(of task: ClusterTask, among retired: [ClusterTask]) -> ClusterTask? {
    let replicas = retired.filter { $0.run == nil && (task.slot > 0 || $0.nodeID == task.nodeID) }
    guard task.run == nil, let last = replicas.min(by: ServicePlanner.isRetiredLater) else { return nil }
    return last.leavesFiles && last.revision == task.revision ? last : nil
  }

  /// The node that pulled the task's image in advance, while it was still running the slot's previous task.
  private static func nodeWithImage(of task: ClusterTask, after retired: [ClusterTask]) -> NodeID? {
    guard let last = retired.min(by: ServicePlanner.isRetiredLater), last.nextImage?.revision == task.revision else {
      return nil
    }
    // If the image is unchanged, prefer no node, so that a forced update can redistribute the tasks.
    return last.spec.container.image == task.spec.container.image ? nil : last.nodeID
  }

  /// Whether the slot has lost its node, and would be the service's first on the node with the spare image.
  private static func takesOver(_ spare: NodeID, from former: NodeID?, for task: ClusterTask, _ load: ClusterLoad)
    -> Bool
  {
    guard let former, let position = load.position(of: spare),
      load.nodes[position].tasksByService[task.serviceID, default: 0] == 0
    else { return false }
    guard let old = load.position(of: former).map({ load.nodes[$0] }) else { return true }
    return AvailabilityFilter().check(old) != nil || old.node.isRebooting
  }

  /// - Returns: what the task lacks, if it stays pending.
  private static func place(
    _ task: inout ClusterTask, preferring node: NodeID?, avoiding failed: NodeID?, on load: inout ClusterLoad,
    _ binder: inout VolumeBinder,
    now: Timestamp
  ) -> LossCause? {
    var demand = binder.dataGuard.demand(of: task)
    if task.slot > 0, demand.preferred == nil, demand.followers.isEmpty { demand.preferred = node }
    if let failed {
      demand.avoided.insert(failed)
      if demand.preferred == failed { demand.preferred = nil }
    }
    task.dataFindings = demand.choices
    switch choose(for: task, demand, load) {
    case .wait(let reason, let cause):
      task.status.message = reason
      return cause
    case .node(let position):
      if let reason = binder.bind(&task, to: load.nodes[position].node, now: now) {
        task.status.message = reason
        return .data
      }
      task.nodeID = load.nodes[position].node.id
      if task.spec.container.hostname.contains("{") {
        task.expandedHostname = String(
          TaskTemplate(task, on: load.nodes[position].node).expand(task.spec.container.hostname).prefix(64))
      }
      task.status = TaskStatus(state: .assigned, since: now)
      binder.dataGuard.notePin(of: task)
      load.place(task, at: position)
      return nil
    }
  }

  private static func choose(for task: ClusterTask, _ demand: DataGuard.Demand, _ load: ClusterLoad) -> Choice {
    if let obstacle = demand.obstacle { return .wait(obstacle) }
    var filters = filters(for: task, mismatches: load.mismatches(of: task))
    if !demand.awaited.isEmpty { filters.append(AwaitedFilter(nodes: demand.awaited)) }
    if !task.spec.networkOf.isEmpty {
      filters.append(NetworkOwnerFilter(service: task.spec.networkOf, nodes: load.networkOwners(for: task)))
    }
    switch demand.home {
    case .conflict(let reason):
      let choices = demand.choices.filter { $0.remedy != nil }.prefix(3).map(\.text)
      let advice = choices.isEmpty ? ["bring them together with 'warren volume move'"] : choices
      return .wait(([reason] + advice).joined(separator: "; "))
    case .node(let id, let reason):
      let choice = demand.choices.first { $0.node == id && $0.remedy != nil }.map { "; \($0.text)" } ?? ""
      guard let position = load.position(of: id) else {
        let rejoin = choice.isEmpty ? "" : "; if its machine has joined again, deploy again"
        return .wait("\(reason), which was removed\(rejoin)\(choice)")
      }
      if load.nodes[position].node.isRebooting { return .wait("\(reason), which is rebooting") }
      // The task can run nowhere else, so a drain does not exclude this node.
      let unfit = ([AvailabilityFilter(allowsDraining: true)] + filters).lazy.compactMap {
        $0.check(load.nodes[position])
      }.first
      if let unfit, case .constraint = unfit { return .wait("\(reason): \(unfit.text)\(choice)", .constraint) }
      return unfit.map { .wait("\(reason): \($0.text)", $0.cause ?? .data) } ?? .node(position)
    case .anywhere:
      let filters = [AvailabilityFilter()] + filters + [HeldRoomFilter(task: task)]
      if let (nodes, path) = demand.candidates {
        let choice = best(of: nodes.compactMap(load.position), for: task, filters, load)
        guard case .wait(let reason, let cause) = choice else { return choice }
        return .wait("\(path) is on nodes \(nodes.map(\.rawValue).joined(separator: ", ")): \(reason)", cause)
      }
      // A global service's task has its node already.
      let all = task.nodeID.map { load.position(of: $0).map { [$0] } ?? [] } ?? Array(load.nodes.indices)
      if let position = demand.preferred.flatMap(load.position),
        case .node = best(of: [position], for: task, filters, load)
      {
        return .node(position)
      }
      var forAll: [any PlacementFilter] = filters + demand.followers.map(ConstraintFilter.init)
      for container in demand.followerContainers {
        forAll += [PlatformFilter(container: container), DeviceFilter(container: container)]
      }
      if !demand.avoided.isEmpty {
        let others = all.filter { !demand.avoided.contains(load.nodes[$0].node.id) }
        if case .node(let position) = best(of: others, for: task, forAll, load) { return .node(position) }
      }
      if !demand.followers.isEmpty, case .node(let position) = best(of: all, for: task, forAll, load) {
        return .node(position)
      }
      return best(of: all, for: task, filters, load)
    }
  }

  private static func best(
    of candidates: [Int], for task: ClusterTask, _ filters: [any PlacementFilter], _ load: ClusterLoad
  ) -> Choice {
    var best: (position: Int, preference: ClusterLoad.Preference)?
    var reasons: [Unfit] = []
    // Skip the filters for a node that ranks no better than the best fit so far. This loses no needed rejection
    // reasons: they are reported only if no node fits, and then no node has been skipped.
    for (position, preference) in zip(candidates, load.preferences(candidates, for: task))
    where best.map({ preference < $0.preference }) ?? true {
      let node = load.nodes[position]
      if let reason = filters.lazy.compactMap({ $0.check(node) }).first {
        reasons.append(reason)
      } else {
        best = (position, preference)
      }
    }
    return best.map { .node($0.position) } ?? .wait(Unfit.explain(reasons), Unfit.cause(of: reasons))
  }

  /// - Parameter mismatches: the platforms that have recently rejected the task's image.
  static func filters(for task: ClusterTask, mismatches: [NodePlatform: Timestamp] = [:]) -> [any PlacementFilter] {
    var filters: [any PlacementFilter] = [RebootFilter()]
    let spec = task.spec
    if !spec.placement.constraints.isEmpty { filters.append(ConstraintFilter(spec.placement)) }
    filters.append(VersionFilter())
    filters.append(PlatformFilter(container: spec.container, mismatches: mismatches))
    if !spec.container.devices.isEmpty { filters.append(DeviceFilter(container: spec.container)) }
    // A global service's task has no other node, and its own says what is missing.
    if task.slot > 0, !spec.requiredPaths.isEmpty { filters.append(PathFilter(paths: spec.requiredPaths)) }
    if spec.needsClusterNetwork { filters.append(ClusterNetworkFilter()) }
    if spec.reservations != Resources() { filters.append(ResourceFilter(reservations: spec.reservations)) }
    if !spec.ports.isEmpty { filters.append(HostPortFilter(task)) }
    if spec.placement.maxPerNode > 0 {
      filters.append(MaxPerNodeFilter(service: task.serviceID, limit: spec.placement.maxPerNode))
    }
    filters.append(TaskLimitFilter())
    return filters
  }

  /// Orders pending tasks by creation time: first come, first served.
  private static func isEarlier(_ left: ClusterTask, _ right: ClusterTask) -> Bool {
    (left.meta.createdAt, left.serviceName, left.slot, left.id) < (
      right.meta.createdAt, right.serviceName, right.slot, right.id
    )
  }
}

extension TaskSpec {
  fileprivate var onlyReadsPaths: Bool { container.mounts.contains { $0.dataPath != nil } && writtenPaths.isEmpty }
}

/// Rejects a node that is shutting down. Such a node is still `ready`, but starts no more tasks.
private struct RebootFilter: PlacementFilter {
  func check(_ load: NodeLoad) -> Unfit? { load.node.isRebooting ? .down : nil }
}

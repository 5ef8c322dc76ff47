import ClusterModel

/// The resources, ports and tasks in use on one node. It is updated as a batch of tasks is placed.
struct NodeLoad {
  struct HeldPort {
    var port: PublishedPort
    /// The display name of the task that holds the port.
    var holder: String
    /// The service whose tasks may all publish this port, since the node balances connections among them. Nil with host
    /// networking, where the container itself binds the port.
    var sharedBy: ServiceID?
    /// Whether the holder is stopped. It keeps the port against other services, but a one-off command may borrow it.
    var isIdle = false
  }

  let node: ClusterNode
  private(set) var reserved = Resources()
  private(set) var ports: [HeldPort] = []
  /// The manager's API and Raft ports that it can give up, by moving to a fallback port, if a task publishes them.
  private var managerPorts: [OwnPort] = []
  /// The number of tasks that are meant to run, by service.
  private(set) var tasksByService: [ServiceID: Int] = [:]
  /// The number of tasks that are still stopping, by service. They count towards `maxPerNode`, so that their places on
  /// the node stay reserved for their replacements.
  private(set) var stoppingByService: [ServiceID: Int] = [:]
  private(set) var taskCount = 0
  /// The tasks for which a `RoomClaim` holds room here, and those that make way for it.
  var held: [ClusterTask] = []
  fileprivate(set) var leaving: [ClusterTask] = []
  /// The number of tasks that have recently failed on this node, by service.
  private var failures: [ServiceID: Int] = [:]
  private static let mostFailures = 5

  init(node: ClusterNode) {
    self.node = node
    ports = node.description.ownPorts.map { HeldPort(port: $0.secondListener, holder: "warren itself") }
    guard node.isManager else { return }
    for address in [node.apiAddress, node.raftAddress] {
      guard let own = HostPort(address) else { continue }
      // A manager that advertises an IP address listens only there. With a host name, it listens on all addresses.
      let port = PublishedPort(
        hostIP: IPAddressText.isValid(own.host) ? own.host : "", hostPort: UInt16(clamping: own.port), containerPort: 0)
      if let yieldable = node.yieldablePorts.first(where: { $0.isWanted(by: [port]) }) {
        managerPorts.append(yieldable)
      } else {
        ports.append(HeldPort(port: port, holder: "warren itself"))
      }
    }
  }

  /// The node's unreserved memory. Nil if the node did not report its total; the same holds for `freeNanoCPUs`.
  var freeMemory: Int64? {
    let total = node.description.resources.memoryBytes
    return total > 0 ? max(0, total - reserved.memoryBytes) : nil
  }
  var freeNanoCPUs: Int64? {
    let total = node.description.resources.nanoCPUs
    return total > 0 ? max(0, total - reserved.nanoCPUs) : nil
  }

  /// The load once the `held` tasks have come, and the `leaving` tasks have gone.
  var expected: NodeLoad {
    var load = self
    for task in held { load.add(task) }
    for task in leaving {
      load.reserved.memoryBytes -= task.spec.reservations.memoryBytes
      load.reserved.nanoCPUs -= task.spec.reservations.nanoCPUs
    }
    return load
  }

  mutating func add(_ task: ClusterTask) {
    held.removeAll { $0.hasSlot(of: task) }
    reserved = reserved + task.spec.reservations
    let sharedBy = task.spec.network == .bridge && task.run == nil ? task.serviceID : nil
    let isIdle = task.control.isStopped && task.status.isStopped
    let holder = task.displayName + (isIdle ? ", which is stopped and keeps its ports until it is deleted" : "")
    ports += task.spec.ports.map { HeldPort(port: $0, holder: holder, sharedBy: sharedBy, isIdle: isIdle) }
    taskCount += 1
    if task.run != nil { return }
    if task.isMeantToRun {
      tasksByService[task.serviceID, default: 0] += 1
    } else {
      stoppingByService[task.serviceID, default: 0] += 1
    }
  }

  /// Whether the task publishes a port that this node's manager would have to give up. Routing-mesh ports are ignored,
  /// because every node opens them regardless of where the task runs.
  func yieldsManagerPort(to task: ClusterTask) -> Bool {
    managerPorts.contains { $0.isWanted(by: task.spec.ports.filter { !$0.isMesh }) }
  }

  mutating func setOccupancy(_ occupancy: Occupancy) {
    taskCount = occupancy.taskCount
    reserved = occupancy.reserved
  }

  mutating func addFailure(of service: ServiceID) { failures[service, default: 0] += 1 }

  /// Whether so many tasks have recently failed here that the node may be faulty, and should be the last choice for
  /// `service`. Every failure of `service` counts, but each other service counts at most once. That way, one broken
  /// service cannot make the node look faulty to all services.
  func isFailing(for service: ServiceID) -> Bool {
    let own = failures[service] ?? 0
    return own + failures.count - (own > 0 ? 1 : 0) >= Self.mostFailures
  }
}

/// The load of every node.
struct ClusterLoad {
  typealias Preference = (drawbacks: Int, failing: Int, ofGroup: Int, ofService: Int, ofAll: Int, leaving: Int)

  /// How long failures affect scheduling. During this time, a node on which many tasks failed is the last choice, and
  /// an image is not retried on a platform that it did not support. That ban has to expire, because the user may push
  /// the image for the missing platform.
  static let failureMemory: Duration = .seconds(300)

  /// Identifies an image by the service revision that uses it.
  private struct Image: Hashable {
    let service: ServiceID
    let revision: UInt64

    init(_ task: ClusterTask) { (service, revision) = (task.serviceID, task.revision) }
  }

  private struct Slot: Hashable {
    let service: ServiceID
    let number: Int

    init(_ task: ClusterTask) { (service, number) = (task.serviceID, task.slot) }
  }

  private(set) var nodes: [NodeLoad]
  private var positions: [NodeID: Int] = [:]
  /// The node (as an index into `nodes`) of each slot's current task.
  private var slots: [Slot: Int] = [:]
  /// The slots and nodes of the tasks that are meant to run, by service name.
  private var running: [String: [(slot: Int, node: NodeID)]] = [:]
  /// For each image, when a node of each platform last rejected it.
  private var mismatches: [Image: [NodePlatform: Timestamp]] = [:]

  init(nodes: some Sequence<ClusterNode>) {
    // The indices are sorted instead of the nodes, which are large and slow to move.
    let nodes = Array(nodes)
    let order = nodes.indices.sorted { nodes[$0].id < nodes[$1].id }
    self.nodes = order.map { NodeLoad(node: nodes[$0]) }
    for (position, load) in self.nodes.enumerated() { positions[load.node.id] = position }
  }

  /// Accounts for a task that has already been placed: its resources, and any recent failure.
  mutating func add(_ task: ClusterTask, now: Timestamp) {
    guard let id = task.nodeID, let position = positions[id] else { return }
    if task.isOccupying(id) { place(task, at: position) }
    if task.isOneOff { return }
    // A task that the worker restarts in place also counts as a failure on that node.
    if let exit = task.status.lastExit, !task.status.state.isTerminal, exit.code != 0, exit.isOwnFault,
      now - exit.at < Self.failureMemory
    {
      nodes[position].addFailure(of: task.serviceID)
    }
    guard now - task.status.since < Self.failureMemory else { return }
    switch task.status.state {
    case .rejected where task.spec.networkOf.isEmpty:
      mismatches[Image(task), default: [:]].merge(
        [NodePlatform(nodes[position].node): task.status.since], uniquingKeysWith: max)
    case .failed: nodes[position].addFailure(of: task.serviceID)
    default: break
    }
  }

  /// Replaces the totals of the tasks that were added with those of all tasks.
  mutating func setOccupancy(_ occupancy: (NodeID) -> Occupancy) {
    for (id, position) in positions { nodes[position].setOccupancy(occupancy(id)) }
  }

  /// The platforms that have rejected this task's image, and when they did.
  func mismatches(of task: ClusterTask) -> [NodePlatform: Timestamp] { mismatches[Image(task)] ?? [:] }

  mutating func place(_ task: ClusterTask, at position: Int) {
    nodes[position].add(task)
    guard task.run == nil, task.isMeantToRun else { return }
    slots[Slot(task)] = position
    running[task.serviceName, default: []].append((task.slot, nodes[position].node.id))
  }

  mutating func hold(_ task: ClusterTask, at position: Int) { nodes[position].held.append(task) }
  mutating func expectDeparture(of task: ClusterTask, from position: Int) { nodes[position].leaving.append(task) }

  /// Ranks the given nodes for the task; lower is better. The two most important criteria are whether the node's
  /// manager would have to give up a port, and whether the node lacks optional devices.
  ///
  /// The old task that this task replaces is not counted as load, or a rolling update would keep pushing tasks onto
  /// other nodes. However, the two tasks overlap for a while, so ties go to a node that does not have the old task.
  func preferences(_ positions: [Int], for task: ClusterTask) -> [Preference] {
    let predecessor = slots[Slot(task)]
    let groups = groupLoads(for: task, leaving: predecessor)
    let container = task.spec.container
    let hasNeeds = !task.spec.ports.isEmpty || !container.devices.isEmpty
    func drawbacks(of load: NodeLoad) -> Int {
      (load.yieldsManagerPort(to: task) ? 1 : 0) + load.node.skippedDevices(of: container).count
    }
    return positions.map { position in
      let leaving = predecessor == position ? 1 : 0
      let ofService = nodes[position].tasksByService[task.serviceID, default: 0] - leaving
      let drawbacks = hasNeeds ? drawbacks(of: nodes[position]) : 0
      let failing = nodes[position].isFailing(for: task.serviceID) ? 1 : 0
      return (drawbacks, failing, groups?[position] ?? 0, ofService, nodes[position].taskCount - leaving, leaving)
    }
  }

  func candidates(for task: ClusterTask) -> [(position: Int, Preference)] {
    let own = Scheduler.filters(for: task, mismatches: mismatches(of: task))
    let filters = [AvailabilityFilter()] + own + [HeldRoomFilter(task: task)]
    let fitting = nodes.indices.filter { position in filters.allSatisfy { $0.check(nodes[position]) == nil } }
    return Array(zip(fitting, preferences(fitting, for: task)))
  }

  /// For each node, a score that counts the service's tasks in the node's group: the nodes that share its values of the
  /// `spread` labels. Earlier labels take priority. Nil if the task has no spread preferences.
  private func groupLoads(for task: ClusterTask, leaving: Int?) -> [Int]? {
    if task.spec.placement.spread.isEmpty { return nil }
    var (loads, groups) = (nodes.map { _ in 0 }, nodes.map { _ in [String?]() })
    for label in task.spec.placement.spread.map({ String($0.dropFirst("node.labels.".count)) }) {
      var counts: [[String?]: Int] = [:]
      for (position, load) in nodes.enumerated() {
        groups[position].append(load.node.labels[label])
        counts[groups[position], default: 0] +=
          load.tasksByService[task.serviceID, default: 0] - (position == leaving ? 1 : 0)
      }
      loads = zip(loads, groups).map { $0 * 2 * ServiceSpec.mostReplicas + counts[$1, default: 0] }
    }
    return loads
  }

  /// The nodes on which the task can join the network namespace of the service named by `networkOf`. If that service
  /// has a task with the same slot number, only that task's node is returned.
  func networkOwners(for task: ClusterTask) -> Set<NodeID> {
    let all = running.first { $0.key.lowercased() == task.spec.networkOf.lowercased() }?.value ?? []
    let own = all.filter { $0.slot == task.slot }
    return Set((own.isEmpty ? all : own).map(\.node))
  }

  func position(of node: NodeID) -> Int? { positions[node] }
}

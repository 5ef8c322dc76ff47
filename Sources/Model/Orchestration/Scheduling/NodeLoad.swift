import ClusterModel

/// What a node carries, kept current while a batch is placed.
struct NodeLoad {
  struct HeldPort {
    var port: PublishedPort
    /// The task that holds it, as people call it.
    var holder: String
    /// The service whose further tasks may share the port: the node leads connections to each of them in turn. With the
    /// host's network the container itself holds the port, and nobody can share it.
    var sharedBy: ServiceID?
  }

  let node: ClusterNode
  private(set) var reserved = Resources()
  private(set) var ports: [HeldPort] = []
  /// Those of the API and of Raft, if a task can have them.
  private var managerPorts: [OwnPort] = []
  /// Tasks that are meant to run, by service.
  private(set) var tasksByService: [ServiceID: Int] = [:]
  /// Those that still stop: what comes instead of them gets their place.
  private(set) var stoppingByService: [ServiceID: Int] = [:]
  private(set) var taskCount = 0
  /// Tasks that failed here lately, by service.
  private var failures: [ServiceID: Int] = [:]
  private static let mostFailures = 5

  /// - Parameter isMixed: the cluster has a node that knows no second ports.
  init(node: ClusterNode, isMixed: Bool = false) {
    self.node = node
    ports = node.description.ownPorts.map { HeldPort(port: $0.secondListener, holder: "warren itself") }
    guard node.isManager else { return }
    for address in [node.apiAddress, node.raftAddress] {
      guard let own = HostPort(address) else { continue }
      // An IP address is listened on, with a name all of the machine's are.
      let port = PublishedPort(
        hostIP: IPAddressText.isValid(own.host) ? own.host : "", hostPort: UInt16(clamping: own.port), containerPort: 0)
      if let yieldable = node.yieldablePorts(isMixed: isMixed).first(where: { $0.isWanted(by: [port]) }) {
        managerPorts.append(yieldable)
      } else {
        ports.append(HeldPort(port: port, holder: "warren itself"))
      }
    }
  }

  /// What is left of the node's resources; nil where the node did not say how much it has.
  var freeMemory: Int64? {
    let total = node.description.resources.memoryBytes
    return total > 0 ? max(0, total - reserved.memoryBytes) : nil
  }
  var freeNanoCPUs: Int64? {
    let total = node.description.resources.nanoCPUs
    return total > 0 ? max(0, total - reserved.nanoCPUs) : nil
  }

  mutating func add(_ task: ClusterTask) {
    reserved = reserved + task.spec.reservations
    let sharedBy = task.spec.network == .bridge && task.run == nil ? task.serviceID : nil
    ports += task.spec.ports.map { HeldPort(port: $0, holder: task.displayName, sharedBy: sharedBy) }
    taskCount += 1
    if task.run != nil { return }
    if task.isMeantToRun {
      tasksByService[task.serviceID, default: 0] += 1
    } else {
      stoppingByService[task.serviceID, default: 0] += 1
    }
  }

  /// Whether the manager here has to yield a port only if the task is placed here.
  func yieldsManagerPort(to task: ClusterTask) -> Bool {
    managerPorts.contains { $0.isWanted(by: task.spec.ports.filter { !$0.isMesh }) }
  }

  mutating func addFailure(of service: ServiceID) { failures[service, default: 0] += 1 }

  /// So much failed here lately that it may be the node: it is the last choice for tasks of this service. Another
  /// service counts once, however many of its tasks failed: that may well be its own fault, and would take the node
  /// from all others.
  func isFailing(for service: ServiceID) -> Bool {
    let own = failures[service] ?? 0
    return own + failures.count - (own > 0 ? 1 : 0) >= Self.mostFailures
  }
}

/// The load of every node.
struct ClusterLoad {
  typealias Preference = (yielding: Int, failing: Int, ofGroup: Int, ofService: Int, ofAll: Int, leaving: Int)

  /// What happened longer ago counts no more: a node on which many tasks failed is the last choice; one whose platform
  /// an image has no variant for is not tried, until somebody may have built one.
  static let failureMemory: Duration = .seconds(300)

  /// What one image is asked for: that of a service's revision.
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
  /// Where the task of a slot is that is meant to run.
  private var slots: [Slot: Int] = [:]
  /// The same by the name of the service.
  private var running: [String: [(slot: Int, node: NodeID)]] = [:]
  /// When a node of the platform last said that it cannot run the image.
  private var mismatches: [Image: [NodePlatform: Timestamp]] = [:]

  init(nodes: some Sequence<ClusterNode>) {
    // Their numbers are sorted: a node is large, and slow to move.
    let nodes = Array(nodes)
    let isMixed = nodes.hasNodeWithoutSecondPorts
    let order = nodes.indices.sorted { nodes[$0].id < nodes[$1].id }
    self.nodes = order.map { NodeLoad(node: nodes[$0], isMixed: isMixed) }
    for (position, load) in self.nodes.enumerated() { positions[load.node.id] = position }
  }

  /// Takes in a task that is somewhere already.
  mutating func add(_ task: ClusterTask, now: Timestamp) {
    guard let id = task.nodeID, let position = positions[id] else { return }
    if task.isOccupying(id) { place(task, at: position) }
    if task.isOneOff { return }
    // One that is restarted where it is has failed there, too.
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

  /// Platforms that this task's image cannot run on, and when that was found out.
  func mismatches(of task: ClusterTask) -> [NodePlatform: Timestamp] { mismatches[Image(task)] ?? [:] }

  mutating func place(_ task: ClusterTask, at position: Int) {
    nodes[position].add(task)
    guard task.run == nil, task.isMeantToRun else { return }
    slots[Slot(task)] = position
    running[task.serviceName, default: []].append((task.slot, nodes[position].node.id))
  }

  /// Less is better. The task that goes when this one has come does not count, or an update would put all tasks on one
  /// node after the other; but for as long as there are two, another node that is as good is better.
  func preferences(_ positions: [Int], for task: ClusterTask) -> [Preference] {
    let predecessor = slots[Slot(task)]
    let groups = groupLoads(for: task, leaving: predecessor)
    return positions.map { position in
      let leaving = predecessor == position ? 1 : 0
      let ofService = nodes[position].tasksByService[task.serviceID, default: 0] - leaving
      let yielding = nodes[position].yieldsManagerPort(to: task) ? 1 : 0
      let failing = nodes[position].isFailing(for: task.serviceID) ? 1 : 0
      return (yielding, failing, groups?[position] ?? 0, ofService, nodes[position].taskCount - leaving, leaving)
    }
  }

  func candidates(for task: ClusterTask) -> [(position: Int, Preference)] {
    let filters = [AvailabilityFilter()] + Scheduler.filters(for: task, self)
    let fitting = nodes.indices.filter { position in filters.allSatisfy { $0.check(nodes[position]) == nil } }
    return Array(zip(fitting, preferences(fitting, for: task)))
  }

  /// By node: the service's tasks on all nodes with the same labels, the first preference weighing most. Nil without
  /// preferences.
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

  /// Where the tasks are whose network it may share: that of its own slot, if there is one.
  func networkOwners(for task: ClusterTask) -> Set<NodeID> {
    let all = running.first { $0.key.lowercased() == task.spec.networkOf.lowercased() }?.value ?? []
    let own = all.filter { $0.slot == task.slot }
    return Set((own.isEmpty ? all : own).map(\.node))
  }

  func position(of node: NodeID) -> Int? { positions[node] }
}

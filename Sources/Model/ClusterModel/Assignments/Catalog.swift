/// The view of the cluster that the read-only Docker API serves: redacted nodes, networks, services and tasks.
package struct Catalog: Sendable {
  package private(set) var records: [String: CatalogRecord] = [:]
  /// Changes whenever the records change.
  package var version: UInt64 = 0
  // Indexes into `records`. A reverse proxy inspects every container after each event, so lookups must be fast.
  private var networksByID: [String: ClusterNetwork] = [:]
  private var tasksByHostname: [String: Set<TaskID>] = [:]

  package init(_ records: [CatalogRecord] = []) { _ = apply(Changes(updated: records), isComplete: true) }

  /// - Returns: the ids of the records that changed.
  package mutating func apply(_ changes: Changes<CatalogRecord>, isComplete: Bool) -> Set<String> {
    let updated = Dictionary(changes.updated.map { ($0.id, $0) }) { $1 }
    let changed = Set(isComplete ? Array(records.keys) : changes.removed).union(updated.keys).filter {
      records[$0] != updated[$0]
    }
    for id in changed { set(id, to: updated[id]) }
    if !changed.isEmpty { version += 1 }
    return changed
  }

  package var nodes: [ClusterNode] { sorted { if case .node(let node) = $0 { node } else { nil } } }
  package var networks: [ClusterNetwork] { [.default] + networksByID.values.sorted(on: \.id) }
  package var services: [ClusterService] { sorted { if case .service(let service) = $0 { service } else { nil } } }
  package var tasks: [ClusterTask] { sorted { if case .task(let task) = $0 { task } else { nil } } }

  package func node(_ id: NodeID) -> ClusterNode? {
    if case .node(let node)? = records["node/\(id)"] { node } else { nil }
  }
  package func service(_ id: ServiceID) -> ClusterService? {
    if case .service(let service)? = records["service/\(id)"] { service } else { nil }
  }
  package func task(_ id: TaskID) -> ClusterTask? {
    if case .task(let task)? = records["task/\(id)"] { task } else { nil }
  }
  package func tasks(withHostname name: String) -> [ClusterTask] { tasksByHostname[name]?.compactMap(task) ?? [] }

  private mutating func set(_ id: String, to record: CatalogRecord?) {
    if case .task(let old)? = records[id], let name = old.nodeID.map(old.hostname) {
      tasksByHostname[name]?.remove(old.id)
      if tasksByHostname[name]?.isEmpty == true { tasksByHostname[name] = nil }
    }
    records[id] = record
    if case .network(let network)? = record { networksByID[id] = network } else { networksByID[id] = nil }
    if case .task(let new)? = record, let name = new.nodeID.map(new.hostname) {
      tasksByHostname[name, default: []].insert(new.id)
    }
  }

  private func sorted<Object: Identifiable>(_ object: (CatalogRecord) -> Object?) -> [Object]
  where Object.ID: Comparable {
    records.values.compactMap(object).sorted(on: \.id)
  }
}

/// A redacted copy of a stored object, with only its names, labels, image, limits, ports, addresses and state.
///
/// Each initializer starts from an empty object and copies the allowed fields, so a field that is added to the model
/// later stays hidden.
package enum CatalogRecord: Hashable, Sendable, Identifiable {
  case node(ClusterNode)
  case network(ClusterNetwork)
  case service(ClusterService)
  case task(ClusterTask)

  package var id: String {
    switch self {
    case .node(let node): "node/\(node.id)"
    case .network(let network): "network/\(network.id)"
    case .service(let service): "service/\(service.id)"
    case .task(let task): "task/\(task.id)"
    }
  }

  package init(_ node: ClusterNode) {
    var copy = ClusterNode(
      id: node.id, roles: node.roles, description: NodeDescription(hostname: node.description.hostname))
    (copy.meta.createdAt, copy.labels, copy.state, copy.availability) = (
      node.meta.createdAt, node.labels, node.state, node.availability
    )
    (copy.description.os, copy.description.architecture) = (node.description.os, node.description.architecture)
    (copy.description.resources, copy.description.warrenVersion) = (
      node.description.resources, node.description.warrenVersion
    )
    // The copy stores the node's IP address in `apiAddress`. In the original, only managers have that field set.
    copy.apiAddress = node.description.underlay?.addresses.first ?? HostPort(node.apiAddress)?.host ?? ""
    if node.isRebooting { copy.orderedRestart = OrderedRestart(.reboot, deadline: .epoch) }
    self = .node(copy)
  }

  package init(_ network: ClusterNetwork) {
    var copy = ClusterNetwork(id: network.id, name: network.name)
    (copy.meta.createdAt, copy.labels, copy.isInternal) = (network.meta.createdAt, network.labels, network.isInternal)
    self = .network(copy)
  }

  package init(_ service: ClusterService) {
    var spec = ServiceSpec(name: service.spec.name, mode: service.spec.mode, task: Self.copy(service.spec.task))
    spec.labels = service.projectLabels.merging(service.spec.labels) { $1 }
    var copy = ClusterService(id: service.id, spec: spec)
    (copy.meta.createdAt, copy.virtualIP, copy.deleting) = (service.meta.createdAt, service.virtualIP, service.deleting)
    self = .service(copy)
  }

  package init(_ task: ClusterTask) { self = .task(Self.shown(task)) }

  /// The redacted copy of a task. Its state is `running` only while the task accepts connections.
  package static func shown(_ task: ClusterTask) -> ClusterTask {
    var copy = ClusterTask(
      id: task.id, serviceID: task.serviceID, serviceName: task.serviceName, slot: task.slot, revision: task.revision,
      spec: Self.copy(task.spec))
    (copy.meta.createdAt, copy.nodeID, copy.desiredState) = (task.meta.createdAt, task.nodeID, task.desiredState)
    copy.address = IPv4Address(task.status.address) ?? task.address
    copy.spec.container.hostname = task.nodeID.map(task.hostname) ?? ""
    var state = task.status.state
    if state == .running { state = !task.isMeantToRun ? .stopping : task.status.isServing ? .running : .starting }
    copy.status = TaskStatus(state: state, attempt: task.status.attempt, since: task.status.since)
    copy.status.startedAt = task.status.startedAt
    copy.status.exposedPorts = task.status.exposedPorts
    copy.status.imageDigest = task.status.imageDigest
    copy.status.isStopped = task.status.isStopped
    copy.status.health = task.status.health.map { TaskHealth(state: $0.state, isReady: $0.isReady) }
    copy.status.lastExit = task.status.lastExit.map {
      ExitStatus(code: $0.code, cause: $0.cause, reason: "", at: $0.at)
    }
    if task.control.isOnlyCreated { copy.control = task.control }
    // A one-off task carries a slot number. Set `run` so that the task is not mistaken for the replica in that slot.
    if task.isOneOff { copy.run = TaskRun() }
    return copy
  }

  private static func copy(_ spec: TaskSpec) -> TaskSpec {
    var copy = TaskSpec(container: ContainerSpec(image: spec.container.image))
    (copy.ports, copy.network, copy.isRoundRobin) = (spec.ports, spec.network, spec.isRoundRobin)
    copy.networkOf = spec.networkOf
    copy.limits.memoryBytes = spec.limits.memoryBytes
    copy.limits.nanoCPUs = spec.limits.nanoCPUs
    copy.networks = spec.networks.map { NetworkAttachment(name: $0.name) }
    (copy.container.labels, copy.container.options.exposedPorts) = (
      spec.container.labels, spec.container.options.exposedPorts
    )
    return copy
  }
}

extension Timestamp {
  /// Docker's text for an unset time. Clients such as Grafana Alloy log an error if the field is missing.
  package static let dockerNever = "0001-01-01T00:00:00Z"
}

extension TaskSpec {
  package var usesDockerAPI: Bool { !container.options.dockerAPIPaths.isEmpty }
}

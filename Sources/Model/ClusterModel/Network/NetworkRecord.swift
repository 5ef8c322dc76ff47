/// One item of the network configuration that the leader sends to a node. Each is derived from one stored object.
package enum NetworkRecord: Hashable, Sendable, Identifiable {
  case range(ClusterRange)
  case peer(MeshPeer)
  /// The lower-case name of a network that is internal.
  case internalNetwork(String)
  case service(ServiceRecord)
  case endpoint(TaskEndpoint)

  package var id: String {
    switch self {
    case .range: "range"
    case .peer(let peer): "peer/\(peer.id)"
    case .internalNetwork(let name): "network/\(name)"
    case .service(let service): "service/\(service.id)"
    case .endpoint(let endpoint): "task/\(endpoint.id)"
    }
  }

  /// Whether a node with tasks in these networks needs the record.
  package func isVisible(in networks: Set<String>) -> Bool {
    switch self {
    case .range, .peer: true
    case .internalNetwork(let name): networks.contains(name)
    case .service(let service): service.networks.contains { networks.contains($0.name) }
    case .endpoint(let endpoint): !endpoint.meshPorts.isEmpty || endpoint.networks.contains(where: networks.contains)
    }
  }
}

/// The names and the virtual IP of a service.
package struct ServiceRecord: Hashable, Sendable, Identifiable {
  package var id: ServiceID
  package var name: String
  package var virtualIP: IPv4Address
  package var networks: [NetworkAttachment]
  /// Whether the service's names resolve to its ready tasks, and not to its virtual IP.
  package var isRoundRobin = false

  package init(id: ServiceID, name: String, virtualIP: IPv4Address, networks: [NetworkAttachment]) {
    (self.id, self.name, self.virtualIP, self.networks) = (id, name, virtualIP, networks)
  }

  package init?(_ service: ClusterService) {
    guard let address = service.virtualIP else { return nil }
    self.init(id: service.id, name: service.spec.name, virtualIP: address, networks: service.spec.task.memberships)
    isRoundRobin = service.spec.task.isRoundRobin
    // The fixed addresses of a service that is being deleted may already have been given to another service.
    for index in networks.indices where service.deleting { networks[index].address = nil }
  }
}

/// A task that has an address and has not ended.
package struct TaskEndpoint: Hashable, Sendable, Identifiable {
  package enum State: UInt8, Sendable {
    case notReady = 1, serving, stopping
    /// The container was started before the cluster network was turned on, so it is still on the node's bridge. The
    /// task's next container will get the cluster address.
    case onBridge
  }

  package var id: TaskID
  package var service: ServiceID
  package var node: NodeID
  package var address: IPv4Address
  package var slot = 0
  package var hostname = ""
  package var networks: [String] = []
  package var meshPorts: [PublishedPort] = []
  /// Whether the task has its own DNS servers for names outside the cluster.
  package var hasOwnDNS = false
  /// The task's state as last reported to the managers.
  package var state = State.notReady
  /// Whether the task belongs to a stack. Such a task follows Compose's DNS rules: its container name resolves to its
  /// own address, and the service name may resolve to it while none of the service's tasks is ready.
  package var isInStack = false
  /// Whether the task was running at its last report. Always false for tasks outside a stack, as is `isStandby`, so
  /// that their state changes cause no extra network updates.
  package var isRunning = false
  package var isStandby = false
  /// The task's first fixed address, which the container sees as its own IP address.
  package var fixedAddress: IPv4Address?

  package init(id: TaskID, service: ServiceID, node: NodeID, address: IPv4Address) {
    (self.id, self.service, self.node, self.address) = (id, service, node, address)
  }

  package init?(_ task: ClusterTask) {
    guard let address = task.address, let node = task.nodeID, !task.status.state.isTerminal else { return nil }
    self.init(id: task.id, service: task.serviceID, node: node, address: address)
    (slot, hostname) = (task.slot, task.hostname(on: node))
    networks = task.spec.memberships.map(\.name).sorted()
    hasOwnDNS = !task.spec.container.options.dns.isEmpty
    meshPorts = task.spec.ports.filter(\.isMesh)
    state = !task.isMeantToRun ? .stopping : task.isOnBridge ? .onBridge : task.status.isServing ? .serving : .notReady
    isInStack = task.spec.container.labels[ServiceSpec.stackLabel]?.isEmpty == false
    isRunning = isInStack && task.status.state == .running
    isStandby = isInStack && task.isStandby
    fixedAddress = task.spec.fixedAddresses.first
    if task.isBehindService { return }
    // A one-off or job task must get no traffic through its service's DNS name or virtual IP. A service id of its own
    // ensures this, even on older nodes that do not know such tasks.
    service = ServiceID(task.id.rawValue)
    if !task.spec.container.hostname.isEmpty { hostname = task.id.rawValue }
    hostname = task.spec.container.labels[ServiceSpec.containerNameLabel] ?? hostname
  }

  /// Whether the task uses host networking, in which case it has its node's address.
  package var hasHostNetwork: Bool { address == IPv4Subnet(address: address, prefixLength: 24).gateway }
}

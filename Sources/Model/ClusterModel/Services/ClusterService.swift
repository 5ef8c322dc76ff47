/// A service that the user has declared: an image, a number of replicas, and their policies.
///
/// The prefix in `ClusterService`, `ClusterTask` and `ClusterNode` avoids a clash with `Service` of
/// swift-service-lifecycle and with Swift's `Task`.
package struct ClusterService: Hashable, Sendable, Identifiable {
  package var id: ServiceID
  package var meta = Meta()
  package var spec: ServiceSpec
  /// The number of the current task template. A new template gets the next number, and each task carries the revision
  /// that it was created from.
  package var revision: UInt64 = 1
  /// Deletion has been requested. The service is removed once its last task is gone.
  package var deleting = false
  /// The service's earlier templates, with the most recently used one last.
  package var revisions: [ServiceRevision] = []
  /// The latest rollout, finished or not. Nil if the template has never changed.
  package var rollout: Rollout?
  /// The service was created with `startsAfter` and has not started yet. It gets its first tasks once those services
  /// are up.
  package var waitsToStart = false
  /// For each revision, the digest that its first pull resolved the image's tag to. All later tasks run that digest.
  package var imageDigests: [UInt64: String] = [:]
  /// The address that the service's name resolves to. It never changes. Nil until the cluster network is on.
  package var virtualIP: IPv4Address?
  /// The node that each slot is pinned to, while the template pins slots.
  package var pins: [Int: NodeID] = [:]
  /// The jobs that the service's revisions still wait for.
  package var awaitedJobs: [AwaitedJob] = []
  package var control = ServiceControl()
  /// The control that the tasks get. It catches up with `control` when the start order gives the service its turn.
  package var appliedControl = ServiceControl()
  /// The digest that the image's tag resolved to at the last pull, if it differs from the running one. The next deploy
  /// rolls it out.
  package var pulledDigest = ""
  package var scheduleState = ScheduleState()
  /// The node that the first replica prefers, because clients reach the service at an address of that machine.
  package var portNode: NodeID?
  package var unknown = UnknownFields()

  package init(id: ServiceID, spec: ServiceSpec) {
    self.id = id
    self.spec = spec
    waitsToStart = !spec.startsAfter.isEmpty
  }
}

package struct ServiceSpec: Hashable, Sendable {
  package enum Mode: Hashable, Sendable {
    /// Slots 1…replicas, placed anywhere that fits.
    case replicated(replicas: Int)
    /// One task on every node that fits.
    case global

    /// Nil for a global service, whose number of tasks follows from the nodes.
    package var replicas: Int? {
      if case .replicated(let replicas) = self { replicas } else { nil }
    }
  }

  /// Unique in the cluster, ignoring case. It is also the service's DNS name.
  package var name: String
  package var labels: [String: String] = [:]
  package var mode: Mode
  package var task: TaskSpec
  package var update = UpdatePolicy()
  package var rollback = UpdatePolicy()
  /// The services that must be up before this one gets its first tasks. A service that does not exist is ignored.
  package var startsAfter: [String] = []
  /// The services in `startsAfter` that must complete successfully first, and again before each update of this one.
  package var startsAfterCompletion: [String] = []
  /// The services in `startsAfter` that only have to be running, whether or not they are healthy.
  package var startsAfterStart: [String] = []
  /// Makes the service a scheduled job, which has a task only during a run.
  package var schedule: JobSchedule?
  /// The host names under which the ingress publishes the service. Changing them restarts no task.
  package var https: [HTTPSName] = []
  /// The host names that the ingress serves on port 80, without a certificate.
  package var http: [HTTPSName] = []
  /// The ingress speaks HTTP/2 without TLS (h2c) to the service's containers.
  package var usesGRPC = false
  /// The backup policies of the data that the service writes, by mount target or `BackupPolicy.everyTarget`. Changing
  /// them restarts no task.
  package var backups: [String: BackupPolicy] = [:]
  /// The standby policies of the service's data, by mount target. Changing them restarts no task.
  package var standbys: [String: StandbyPolicy] = [:]
  package var unknown = UnknownFields()

  package init(name: String, mode: Mode = .replicated(replicas: 1), task: TaskSpec) {
    self.name = name
    self.mode = mode
    self.task = task
  }
}

/// The template every task of a service is made from.
package struct TaskSpec: Hashable, Sendable {
  package enum NetworkMode: UInt8, Sendable {
    /// The task has its own network namespace, with a link to its node.
    case bridge = 1
    case host
    /// A namespace with only a loopback interface.
    case none
  }

  package var container: ContainerSpec
  package var limits = Resources()
  package var reservations = Resources()
  package var restart = RestartPolicy()
  package var placement = Placement()
  package var network = NetworkMode.bridge
  /// Empty means the network `default`.
  package var networks: [NetworkAttachment] = []
  /// Further names of the service in all of its networks.
  package var networkAliases: [String] = []
  package var ports: [PublishedPort] = []
  /// The most processes a task may have; 0 means the default, 4096.
  package var pidsLimit = 0
  /// Until this check succeeds, the task gets no traffic from published ports and does not count as up.
  package var readiness: HealthCheck?
  /// When this check fails, the container is restarted according to the restart policy.
  package var liveness: HealthCheck?
  /// Disables the image's own health check, which otherwise serves as both checks if neither is set.
  package var ignoresImageHealth = false
  package var imageCheckTimings: HealthTimings?
  /// Each slot stays on the node where it first ran.
  package var pin = false
  /// The service's name resolves to its ready tasks, not to its virtual IP.
  package var isRoundRobin = false
  /// The service whose network namespace this task joins, on the node of that service's task. If it is set, `network`
  /// is `none`.
  package var networkOf = ""
  package var unknown = UnknownFields()

  package init(container: ContainerSpec) { self.container = container }

  /// Whether the service has Compose's life cycle rather than Swarm's. Only then do its containers keep their files.
  package var followsCompose: Bool { container.options.keepsFiles }
}

package struct PublishedPort: Hashable, Sendable {
  package enum TransportProtocol: UInt8, Sendable { case tcp = 1, udp }

  /// The node's address to listen on; empty means every address.
  package var hostIP: String
  package var hostPort: UInt16
  package var containerPort: UInt16
  package var transport: TransportProtocol
  /// The port is open on every node (routing mesh), not only on the nodes that run a task.
  package var isMesh = false
  /// A manager chooses `hostPort`, which is 0 until then, and keeps it across updates.
  package var isAssigned = false
  /// Set by a manager only for newly published ports, so that an upgrade alone opens no port on IPv6.
  package var servesIPv6 = false
  package var unknown = UnknownFields()

  package init(hostIP: String = "", hostPort: UInt16, containerPort: UInt16, transport: TransportProtocol = .tcp) {
    self.hostIP = hostIP
    self.hostPort = hostPort
    self.containerPort = containerPort
    self.transport = transport
  }

  /// Whether the two ports cannot be published on one node: they have the same protocol and host port, and overlapping
  /// addresses.
  package func conflicts(with other: Self) -> Bool {
    hostPort != 0 && transport == other.transport && hostPort == other.hostPort
      && (hostIP == other.hostIP || hostIP.isWildcard || other.hostIP.isWildcard || isIPv6Only && other.isIPv6Only)
  }

  /// Whether the port is published on one specific IPv6 address. The node's rules forward all such ports from a single
  /// IPv4 address, so two of them conflict even if their IPv6 addresses differ.
  package var isIPv6Only: Bool { hostIP.contains(":") && hostIP != "::" }
}

extension TaskSpec {
  /// The ports that are published on one address of a node, such as 127.0.0.1.
  package var addressBoundPorts: [PublishedPort] { ports.filter { !$0.hostIP.isWildcard } }
}

extension String {
  fileprivate var isWildcard: Bool { isEmpty || self == "0.0.0.0" || self == "::" }
}

package struct Placement: Hashable, Sendable {
  /// Conditions such as `node.labels.zone==a`, all of which must hold. See `Constraint`.
  package var constraints: [String] = []
  /// The most tasks of the service on one node; 0 means no limit.
  package var maxPerNode = 0
  /// Labels such as `node.labels.zone`. Tasks are spread evenly over the values of the first, then of the next.
  package var spread: [String] = []
  package var unknown = UnknownFields()

  package init() {}
}

package struct RestartPolicy: Hashable, Sendable {
  package enum Condition: UInt8, Sendable { case any = 1, onFailure, none }

  package var condition = Condition.any
  /// The first delay. It doubles with each attempt up to 60 s, and is reset once a container has run for 60 s.
  package var delay: Duration = .seconds(1)
  /// How many restarts are tried before the task is given up; 0 means no limit.
  package var maxAttempts = 0
  /// Restarts older than this no longer count towards `maxAttempts`. Restart delays are not part of their age. Zero
  /// means that every restart counts.
  package var window: Duration = .zero
  package var unknown = UnknownFields()

  package init() {}
}

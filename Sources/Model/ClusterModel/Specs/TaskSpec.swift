/// The template from which every task of a service is made.
@usableFromInline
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
  /// Whether to ignore the image's `HEALTHCHECK`. By default, a spec with neither a readiness nor a liveness check uses
  /// the image's check for both.
  package var ignoresImageHealth = false
  package var imageCheckTimings: HealthTimings?
  /// Whether each slot stays on the node where it first ran.
  package var pin = false
  /// Whether the service's name resolves to its ready tasks, and not to its virtual IP.
  package var isRoundRobin = false
  /// The service whose network namespace this task joins. The task runs on the same node as that service's task. If
  /// this is set, `network` is `none`.
  package var networkOf = ""
  package var unknown = UnknownFields()

  package init(container: ContainerSpec) { self.container = container }

  /// Whether the service has Compose's life cycle rather than Swarm's. With Compose's life cycle, a container keeps its
  /// files across restarts.
  package var followsCompose: Bool { container.options.keepsFiles }

  package var hasDockersDelays: Bool { followsCompose && restart.delay == RestartPolicy().delay }
}

package struct Placement: Hashable, Sendable {
  /// Conditions such as `node.labels.zone==a`, all of which must hold. See `Constraint`.
  package var constraints: [String] = []
  /// The most tasks of the service on one node; 0 means no limit.
  package var maxPerNode = 0
  /// Node labels such as `node.labels.zone`. Tasks are spread evenly across groups of nodes that share a value of the
  /// first label. Within each group, they are spread by the second label, and so on.
  package var spread: [String] = []
  package var unknown = UnknownFields()

  package init() {}
}

package struct RestartPolicy: Hashable, Sendable {
  package enum Condition: UInt8, Sendable { case any = 1, onFailure, none }

  package var condition = Condition.any
  /// The first delay; see `RestartDecider`.
  package var delay: Duration = .seconds(1)
  /// How many restarts are tried before the task is given up; 0 means no limit.
  package var maxAttempts = 0
  /// The sliding window in which restarts count towards `maxAttempts`. Time spent waiting between restarts does not
  /// advance the window. Zero means that every restart counts.
  package var window: Duration = .zero
  /// Whether the service is in a project, and its file has no restart policy. A script then stays down when it fails.
  package var isUnstated = false
  package var unknown = UnknownFields()

  package init() {}
}

/// One run of one slot on one node: the unit of scheduling. A task never moves; a replacement is a new task.
package struct ClusterTask: Hashable, Sendable, Identifiable {
  /// What the store wants of the task.
  package enum DesiredState: UInt8, Sendable, Comparable {
    case running = 1
    /// Stop it, keep its record (it is shown as history).
    case shutdown
    /// Stop it and forget it once the worker has cleaned up.
    case remove

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
  }

  package var id: TaskID
  package var meta = Meta()
  package var serviceID: ServiceID
  package var serviceName: String
  /// 1…replicas; 0 for the task of a global service.
  package var slot: Int
  /// Set by the scheduler, once.
  package var nodeID: NodeID?
  package var revision: UInt64
  package var spec: TaskSpec
  package var desiredState = DesiredState.running
  package var status = TaskStatus()
  /// When it had been up for as long as its rollout watched it.
  package var provenAt: Timestamp?
  /// When the managers heard that its present attempt runs, by their clock: its node's may be another.
  package var runningSince: Timestamp?
  package var crashes: CrashStreak?
  /// Runs beside those that serve, in no published port.
  package var isStandby = false
  /// When it was no longer meant to run.
  package var retiredAt: Timestamp?
  /// The revision that it was stopped for; 0 if for none.
  package var supersededBy: UInt64 = 0
  /// The digest that its revision was pinned to when the task was made; empty for none.
  package var imageDigest = ""
  /// The image that a rollback of its service needs; its node keeps that.
  package var rollbackImage = ""
  /// Of its service. At shutdown, its node stops it before their tasks.
  package var startsAfter: [String] = []
  /// In the cluster network, for all its attempts; with the host's network it is its node's. Nil outside that network.
  package var address: IPv4Address?
  /// Set when it is placed.
  package var volumes: [VolumeBinding] = []
  /// Set when it is placed: the records of its bind mounts.
  package var paths: [VolumeBinding] = []
  /// After a restore its bindings may be outdated. Its node does not start it yet, unless it runs there already.
  package var awaitsVerification = false
  /// For people: where the data of its slot's earlier tasks is, if it does not have that.
  package var volumeNote = ""
  /// The data that it waits for while it is pending, or that it left behind when it was placed.
  package var dataFindings: [Finding] = []
  /// Set when it is placed, if the host name of its spec has placeholders.
  package var expandedHostname = ""
  /// In assignments only: a proxy may have found it through the Docker API, so it serves on for a moment before it
  /// stops.
  package var lingers = false
  /// The image of its successor. A rollout lets the task run until its node has that.
  package var nextImage: ImageRequest?
  package var control = ServiceControl()
  package var run: TaskRun?
  package var unknown = UnknownFields()

  package init(id: TaskID, serviceID: ServiceID, serviceName: String, slot: Int, revision: UInt64, spec: TaskSpec) {
    self.id = id
    self.serviceID = serviceID
    self.serviceName = serviceName
    self.slot = slot
    self.revision = revision
    self.spec = spec
  }

  /// What says when it is ready; nil when it is as soon as it runs.
  package var readinessCheck: HealthCheck? { spec.readiness ?? imageCheck }

  package var isMeantToRun: Bool { desiredState == .running }

  /// The image's own check, where it counts: as both, when the service has neither.
  package var imageCheck: HealthCheck? {
    guard spec.readiness == nil, spec.liveness == nil, !spec.ignoresImageHealth else { return nil }
    return status.imageCheck.map { spec.imageCheckTimings?.applied(to: $0) ?? $0 }
  }

  /// Whether its container was started before it had an address in the cluster network.
  package var isOnBridge: Bool { address != nil && !status.address.isEmpty && IPv4Address(status.address) != address }

  /// Its service's choice, or a name like the task's that fits `HOST_NAME_MAX`, 64 bytes.
  package func hostname(on node: NodeID) -> String {
    guard spec.container.hostname.isEmpty else {
      return expandedHostname.isEmpty ? spec.container.hostname : expandedHostname
    }
    let end = run != nil ? "-run-\(id.rawValue.prefix(6))" : slot > 0 ? "-\(slot)" : ""
    var name = String(
      (slot > 0 ? serviceName : "\(serviceName)-\(node)").prefix(64 - end.count).map { $0 == "_" ? "-" : $0 })
    while name.last == "-" || name.last == "." { name.removeLast() }
    return name + end
  }

  /// `web.1`; for a global service's task `web.<node>`.
  package var displayName: String {
    if run != nil { return "\(serviceName).run-\(id.rawValue.prefix(6))" }
    return slot > 0 ? "\(serviceName).\(slot)" : "\(serviceName).\(nodeID?.rawValue ?? id.rawValue)"
  }
}

/// Where a task is in its life, as last reported. Within one attempt states only grow; a restart starts the next
/// attempt.
package enum TaskState: UInt8, Sendable, Comparable, CaseIterable, Codable {
  /// Not placed yet; the status message says why.
  case pending = 1
  /// Placed; the worker has not reported on it.
  case assigned
  /// Between two attempts (restart delay).
  case waiting
  /// Pulling the image, making network, snapshot and container.
  case preparing
  case starting
  case running
  /// The stop signal was sent.
  case stopping
  /// Exited with 0 and will not be restarted.
  case complete
  /// Given up: the restart policy allows no further attempt.
  case failed
  /// The image has no variant for the node's platform, however often it is tried; a node of another platform may run
  /// it.
  case rejected
  /// Stopped because that was desired.
  case shutdown
  /// Its node is gone.
  case orphaned

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
  /// No further state follows.
  package var isTerminal: Bool { self >= .complete }
}

/// A worker's report on a task.
package struct TaskStatus: Hashable, Sendable {
  package static let mostWarnings = 8
  /// Managers and clients recognise this warning by its text, which workers of 0.4.0 send too.
  package static let noJournalWarning =
    "its node had no journald when it started; without one, its output is only in its log files"

  /// How often the worker has restarted the task's container.
  package var attempt = 0
  package var state = TaskState.pending
  /// Why it is in this state, for people: the scheduler's words, the registry's words, the restart delay.
  package var message = ""
  package var since = Timestamp.epoch
  package var containerID = ""
  package var pid = 0
  /// The container's address; empty with the host's network, or none.
  package var address = ""
  /// How the last attempt ended.
  package var lastExit: ExitStatus?
  package var nextAttemptAt: Timestamp?
  /// While it runs, if it has checks.
  package var health: TaskHealth?
  /// What its image asks for.
  package var imageCheck: HealthCheck?
  /// What its image's tag was resolved to; empty for an image from an archive.
  package var imageDigest = ""
  /// It is out of the published ports because that was asked for.
  package var isStandby = false
  /// Its volumes and paths exist on its node.
  package var hasMountedVolumes = false
  /// The paths that have an anonymous volume.
  package var anonymousVolumes: [String] = []
  /// Of its image: `80/tcp`.
  package var exposedPorts: [String] = []
  /// The answer to the task's `nextImage`.
  package var nextImage: ImageFetch?
  /// Its `postStart` hooks have succeeded.
  package var isPostStartDone = false
  package var postStartFailure = ""
  /// What went wrong without stopping the container: at most `mostWarnings`, the oldest first.
  package var warnings: [String] = []
  /// It waits until its service is started.
  package var isStopped = false
  /// That its container was created under.
  package var controlGeneration: UInt64 = 0
  package var unknown = UnknownFields()

  package init(state: TaskState = .pending, attempt: Int = 0, message: String = "", since: Timestamp = .epoch) {
    self.state = state
    self.attempt = attempt
    self.message = message
    self.since = since
  }

  /// Whether it runs, and is ready if that is checked.
  package var isUp: Bool { state == .running && health?.isReady != false }

  /// Whether it is in its published ports.
  package var isServing: Bool { isUp && !isStandby }

  /// Observed state only moves forward: a report is taken when its attempt is later, or its state is later in the same
  /// attempt, or only its details changed; nothing follows a terminal state.
  package func mayBeFollowed(by next: TaskStatus) -> Bool {
    if state.isTerminal { return false }
    return next.state.isTerminal || (next.attempt, next.state) >= (attempt, state)
  }
}

/// One run of one slot on one node: the unit of scheduling. A task never moves; a replacement is a new task.
@usableFromInline
package struct ClusterTask: Hashable, Sendable, Identifiable {
  /// The state that the managers want the task to reach. It only moves forward.
  package enum DesiredState: UInt8, Sendable, Comparable {
    case running = 1
    /// Stop the task, and keep its record as history.
    case shutdown
    /// Stop the task, and delete its record once the worker has cleaned up.
    case remove

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
  }

  @usableFromInline package var id: TaskID
  package var meta = Meta()
  package var serviceID: ServiceID
  package var serviceName: String
  /// The slot number, from 1 to the number of replicas. 0 for the task of a global service.
  package var slot: Int
  /// The task's node. The scheduler sets it once.
  package var nodeID: NodeID?
  package var revision: UInt64
  @usableFromInline var boxedSpec: Box<TaskSpec>
  @inlinable package var spec: TaskSpec {
    get { boxedSpec.value }
    set { boxedSpec = Box(newValue) }
  }
  package var desiredState = DesiredState.running
  @usableFromInline var boxedStatus = Box(TaskStatus())
  @inlinable package var status: TaskStatus {
    get { boxedStatus.value }
    set { boxedStatus = Box(newValue) }
  }
  /// When the task passed its rollout's check: it was still up after the `monitor` period, or had completed.
  package var provenAt: Timestamp?
  /// When the managers learned that the current attempt is running, by their own clock. A node clock may differ.
  package var runningSince: Timestamp?
  package var crashes: CrashStreak?
  /// Whether the task is idle in a blue-green rollout: it runs beside the serving tasks, and gets no traffic. This is
  /// unrelated to the standby copies of data.
  package var isStandby = false
  /// When the task was retired, which means that its desired state left `running`.
  package var retiredAt: Timestamp?
  /// The target revision of the rollout that stopped this task. 0 if no rollout stopped it.
  package var supersededBy: UInt64 = 0
  /// Whether the task was stopped because it failed on its node, so that its replacement tries another one.
  package var hasFailedOnNode = false
  /// The image digest that the task's revision had resolved to when the task was created. Empty if none was known yet.
  package var imageDigest = ""
  /// The image that a rollback of the service would need. The task's node keeps that image.
  package var rollbackImage = ""
  /// The service's `startsAfter`. When the node shuts down, it stops this task before the tasks of those services.
  package var startsAfter: [String] = []
  /// Those of `startsAfter` that must be healthy. After a boot, the node starts this task when their tasks are.
  package var startsAfterHealthy: [String] = []
  /// The service's `isScript`.
  package var isScript = false
  /// The task's address in the cluster network, the same for all attempts. With host networking it is the node's
  /// address. Nil outside the cluster network.
  package var address: IPv4Address?
  /// The task's volumes. The scheduler sets them when it places the task.
  package var volumes: [VolumeBinding] = []
  /// The bindings of the task's bind mounts to their path records. The scheduler sets them when it places the task.
  package var paths: [VolumeBinding] = []
  /// Whether the task was restored with the cluster's state, so that its volume and path bindings may be outdated.
  /// While this is set, the node does not start the task, but leaves an already running container alone.
  package var awaitsVerification = false
  /// A note that tells the user where the slot's earlier data is, if this task started without that data.
  package var volumeNote = ""
  /// Notes for the user: which data a pending task waits for, or which data a placed task left behind on another node.
  package var dataFindings: [Finding] = []
  /// The spec's host name with its placeholders filled in at placement. Empty if it has no placeholders.
  package var expandedHostname = ""
  /// Whether the task keeps serving for a moment before it stops, because a proxy may have discovered it through the
  /// Docker API. Set only in assignments, never in the store.
  package var lingers = false
  /// The image for the task's replacement. A rollout keeps this task running until its node has pulled that image.
  package var nextImage: ImageRequest?
  package var control = ServiceControl()
  /// Whether the task had ended and was retired to run again. Its node then keeps its files for its replacement.
  package var leavesFiles = false
  /// The earlier task that first wrote this task's files. The scheduler sets it when it places the task.
  package var inheritsFilesOf: TaskID?
  package var run: TaskRun?
  package var unknown = UnknownFields()

  package init(id: TaskID, serviceID: ServiceID, serviceName: String, slot: Int, revision: UInt64, spec: TaskSpec) {
    self.id = id
    self.serviceID = serviceID
    self.serviceName = serviceName
    self.slot = slot
    self.revision = revision
    boxedSpec = Box(spec)
  }

  /// The check that decides when the task is ready. Nil if the task is ready as soon as it runs.
  package var readinessCheck: HealthCheck? { spec.readiness ?? imageCheck }

  package var isMeantToRun: Bool { desiredState == .running }

  /// Identifies the files that the task's containers write outside their volumes.
  package var filesID: TaskID { inheritsFilesOf ?? id }

  /// Says why a stack's task runs again although it has exited with 0. Compose would have run it once.
  package var rerunNote: String? {
    guard let exit = status.lastExit, exit.cause == .exited, exit.code == 0, spec.restart.condition == .any,
      !spec.followsCompose, spec.container.labels[ServiceSpec.stackLabel] != nil, run == nil
    else { return nil }
    return "\(serviceName) is restarted after status 0, because 'deploy' gives it Swarm's life cycle; "
      + "to run it once, add 'restart: on-failure'"
  }

  /// Whether the task is a script without a restart policy, and has failed by itself. Its first steps may have had
  /// their effect, so it must not run again.
  package func staysDown(after exit: ExitStatus?) -> Bool {
    guard isScript, spec.restart.isUnstated, let exit else { return false }
    return exit.code != 0 && [.exited, .outOfMemory].contains(exit.cause)
  }

  /// The image's own health check, if it applies. It serves as readiness and liveness check when the spec has neither.
  package var imageCheck: HealthCheck? {
    guard spec.readiness == nil, spec.liveness == nil, !spec.ignoresImageHealth else { return nil }
    return status.imageCheck.map { spec.imageCheckTimings?.applied(to: $0) ?? $0 }
  }

  /// Whether the container started before the task had a cluster address, and so still uses the local bridge.
  package var isOnBridge: Bool { address != nil && !status.address.isEmpty && IPv4Address(status.address) != address }

  /// The host name from the spec, or else one derived from the task's name that fits `HOST_NAME_MAX` (64 bytes).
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

  /// The task's name for users: `web.1` for a replica, `web.<node>` for a global service, and `web.run-<id>` for a run.
  package var displayName: String {
    if run != nil { return "\(serviceName).run-\(id.rawValue.prefix(6))" }
    return slot > 0 ? "\(serviceName).\(slot)" : "\(serviceName).\(nodeID?.rawValue ?? id.rawValue)"
  }
}

/// The observed state of a task. Within one attempt it only moves forward, and a restart begins the next attempt.
package enum TaskState: UInt8, Sendable, Comparable, CaseIterable, Codable {
  /// Not placed yet; the status message says why.
  case pending = 1
  /// Placed on a node, whose worker has not reported on the task yet.
  case assigned
  /// Between two attempts (restart delay).
  case waiting
  /// Pulling the image, and creating the network, the snapshot and the container.
  case preparing
  case starting
  case running
  /// The stop signal was sent.
  case stopping
  /// Exited with 0 and will not be restarted.
  case complete
  /// The task has failed, and the restart policy allows no further attempt.
  case failed
  /// The image has no variant for the node's platform, so a retry on this node cannot help. A node of another platform
  /// may be able to run the image.
  case rejected
  /// Stopped because the desired state asked for it.
  case shutdown
  /// The task's node is lost or removed, so the managers treat the task as ended without a report from the worker.
  case orphaned

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
  /// No further state follows.
  package var isTerminal: Bool { self >= .complete }
}

/// A worker's report on a task.
@usableFromInline
package struct TaskStatus: Hashable, Sendable {
  package static let mostWarnings = 8
  /// Do not change this text. Workers of version 0.4.0 send it too, and managers and clients match the exact string.
  package static let noJournalWarning =
    "its node had no journald when it started; without one, its output is only in its log files"
  /// Do not change this text. Managers match the exact string.
  package static let noLogDriverWarning = "its log driver died and could not be started again, so its output is lost"
  package static let restartedLogDriverWarning = "its log driver died and was started again; output may be missing"
  /// Do not change this text. Managers match the exact string.
  package static let refusedWriteWarning = "it tried to make a change through Docker's socket, which is read-only"
  /// Starts the warning that a task runs its node's copy of an image, because the registry could not be asked for the
  /// tag. Do not change this text. Clients match it.
  package static let keptImagePrefix = "kept its node's image "
  /// The warnings that describe one container, and that conditions report. They end when the task gets a new container.
  package static let containerWarnings =
    [noJournalWarning, noLogDriverWarning, refusedWriteWarning] + ResourceControl.allCases.map(\.warning)

  /// The number of times that the worker has restarted the task's container.
  package var attempt = 0
  package var state = TaskState.pending
  /// Why the task is in this state, for display: the scheduler's reason, a registry's error or the restart delay.
  package var message = ""
  package var since = Timestamp.epoch
  /// When the task's latest container was started. Workers older than 0.8.0 do not report it.
  package var startedAt: Timestamp?
  package var containerID = ""
  package var pid = 0
  /// The container's address. Empty with the network modes `host` and `none`.
  package var address = ""
  /// How the last attempt ended.
  package var lastExit: ExitStatus?
  package var nextAttemptAt: Timestamp?
  package var memoryKills: MemoryKills?
  /// The result of the health checks. Set only while the task is running, and only if it has checks.
  package var health: TaskHealth?
  /// The health check that the image declares.
  package var imageCheck: HealthCheck?
  /// The digest of the task's image. Workers older than 0.6.0 report no digest for an image loaded from an archive.
  package var imageDigest = ""
  /// Whether the node loaded the image from an archive, in which case its digest may be unknown to every registry.
  package var isImageLoaded = false
  /// Whether the worker keeps published-port traffic away from the task, as it must for an idle blue-green task.
  package var isStandby = false
  /// Whether the task's volumes and paths exist on its node.
  package var hasMountedVolumes = false
  /// The paths in the container at which an anonymous volume is mounted.
  package var anonymousVolumes: [String] = []
  /// The ports that the image exposes, such as `80/tcp`.
  package var exposedPorts: [String] = []
  /// The result of pulling the image for the task's replacement (`ClusterTask.nextImage`).
  package var nextImage: ImageFetch?
  /// Whether the container's `postStart` hooks have succeeded.
  package var isPostStartDone = false
  package var postStartFailure = ""
  /// Problems that did not stop the container: at most `mostWarnings`, the oldest first.
  package var warnings: [String] = []
  /// Whether the service has been stopped on request, so that the task is waiting to be started again.
  package var isStopped = false
  /// The generation of the service's stop, start and restart requests at the time when the container was created.
  package var controlGeneration: UInt64 = 0
  package var unknown = UnknownFields()

  package init(state: TaskState = .pending, attempt: Int = 0, message: String = "", since: Timestamp = .epoch) {
    self.state = state
    self.attempt = attempt
    self.message = message
    self.since = since
  }

  /// Whether the task is running, and is ready if it has a readiness check.
  package var isUp: Bool { state == .running && health?.isReady != false }

  /// Whether the task gets traffic from its published ports.
  package var isServing: Bool { isUp && !isStandby }

  /// Whether a report may replace this status. Observed state only moves forward, so the report must have a later
  /// attempt, the same or a later state in this attempt, or a terminal state. Nothing replaces a terminal state.
  package func mayBeFollowed(by next: TaskStatus) -> Bool {
    if state.isTerminal { return false }
    return next.state.isTerminal || (next.attempt, next.state) >= (attempt, state)
  }
}

/// The settings of a run: a task for a one-off command, a scheduled job or a step of `preStart`. A run starts at most
/// once, is not a replica, and gets none of the service's traffic. The task's `slot` only selects the replica whose
/// data the run mounts.
package struct TaskRun: Hashable, Sendable {
  /// Whether this is a run of a scheduled job, or a step of `preStart`. Otherwise it is a one-off command.
  package var isJob = false
  /// The number of the step of `preStart`, from 1. 0 for any other run.
  package var step = 0
  /// The scheduled time that the run belongs to. Nil if it was started manually.
  package var scheduledAt: Timestamp?
  /// Whether the process starts only once a client has attached, and is stopped when that client disconnects.
  package var isAttached = false
  package var isRemovedAfterwards = false
  /// Whether the run's service exists only for it (`ServiceSpec.holdsOnlyRun`). The run then answers to the service's
  /// names and addresses.
  package var isOnlyContainer = false
  /// The run's time limit. Zero means no limit.
  package var timeout = Duration.zero
  /// The node on which the run is placed, unless its data is elsewhere.
  package var preferredNode: NodeID?

  package init() {}
}

extension ClusterTask {
  package var isOneOff: Bool { run?.isJob == false }
  /// Whether the task is a one-off command whose files stay after its end, until it is removed.
  package var isKeptRun: Bool { isOneOff && run?.isRemovedAfterwards == false }
  /// Whether the task is a run with `--rm` that has ended. It is kept only so that its client can read the result.
  package var awaitsRemoval: Bool { run?.isRemovedAfterwards == true && status.state.isTerminal }
  /// Whether the task gets the traffic of its service's names and virtual IP.
  package var isBehindService: Bool { run?.isOnlyContainer ?? true }

  /// The owner name recorded in the task's anonymous volumes. As in Compose, a one-off command gets its own volumes, so
  /// that a command that starts a database never opens the files of the service's running database.
  package var volumeOwnerName: String { isOneOff ? displayName : serviceName }

  /// Creates a pending run from the service's template.
  package init(id: TaskID, _ run: TaskRun, of service: ClusterService, at now: Timestamp) {
    self.init(
      id: id, serviceID: service.id, serviceName: service.spec.name, slot: service.spec.mode == .global ? 0 : 1,
      revision: service.revision, spec: service.spec.task)
    self.run = run
    imageDigest = service.imageDigests[service.revision] ?? ""
    startsAfter = service.spec.startsAfter
    status = TaskStatus(state: .pending, since: now)
    spec.restart.condition = .none
    spec.ports = []
    spec.readiness = nil
    spec.liveness = nil
    spec.ignoresImageHealth = true
    spec.placement.maxPerNode = 0
    spec.container.options.keepsFiles = false
    for index in spec.networks.indices where !run.isOnlyContainer { spec.networks[index].address = nil }
    spec.container.options.preStart = []
    if run.step > 0 {
      become(service.spec.task.container.options.preStart[run.step - 1])
    } else if run.isJob {
      self.run?.timeout = service.spec.schedule?.timeout ?? .zero
    } else {
      // A one-off command reserves no resources: the node with its data may have no room for a second reservation.
      spec.reservations = Resources()
      spec.container.options.postStart = []
      spec.container.options.preStop = []
    }
  }
}

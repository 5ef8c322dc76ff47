/// Marks a task that runs once, fills no slot and gets none of its service's traffic. Its `slot` only says whose data
/// it has.
package struct TaskRun: Hashable, Sendable {
  /// A run of a scheduled job. Otherwise it is a one-off command.
  package var isJob = false
  /// Nil if it was started by hand.
  package var scheduledAt: Timestamp?
  /// Its process waits for a client, and is stopped when that is gone.
  package var isAttached = false
  package var isRemovedAfterwards = false
  /// Zero means none.
  package var timeout = Duration.zero
  /// Where it goes unless its data is elsewhere.
  package var preferredNode: NodeID?

  package init() {}
}

extension ClusterTask {
  package var isOneOff: Bool { run?.isJob == false }

  /// The level that a node needs to store or to run it.
  package var requiredFeatureLevel: FeatureLevel { run == nil ? spec.requiredFeatureLevel : .commands }

  /// Whose its anonymous volumes are. As under Compose a one-off command has its own, so that a second server never
  /// opens the files of the first.
  package var volumeOwnerName: String { isOneOff ? displayName : serviceName }

  /// A pending run of the service's template.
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
    for index in spec.networks.indices { spec.networks[index].address = nil }
    if run.isJob {
      self.run?.timeout = service.spec.schedule?.timeout ?? .zero
    } else {
      // The node of its data need not have room for the service twice.
      spec.reservations = Resources()
      spec.container.options.postStart = []
      spec.container.options.preStop = []
    }
  }
}

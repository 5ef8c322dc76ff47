package import ClusterModel
import ClusterStore

extension DeployVerdict {
  /// Describes what the caller is waiting for (`DeployWatch` in the API). Without one, no rollout is judged.
  package struct Watch {
    package var rollouts: [ServiceID: Rollout] = [:]
    package var jobs: [String] = []
    /// The services whose failure ends the wait for them, and is only noted.
    package var optional: [String] = []
    package var wayBack: String?
    package var isLenient = false
    /// With `isLenient`, waits only until each replica is up. Used by `service create` and `service scale`.
    package var awaitsOnlyReplicas = false
    /// Whether a service counts as deployed while its new tasks are still in their monitor time.
    package var skipsMonitor = false
    /// The services that were serving before an update and must still serve after it, even if the update does not
    /// change them. Each service maps to the ports on which a task without a health check must listen.
    package var servers: [ServiceID: Set<UInt16>] = [:]
    /// The ports on which each task listens, for the tasks whose nodes have been asked.
    package var listening: [TaskID: Set<UInt16>] = [:]
    /// How long after its start a task may be unhealthy, or not yet listen on a required port; nil for no limit.
    package var patience: Duration?

    package init() {}
  }
}

extension DeployVerdict.Watch {
  /// The ports that the service listened on before the update and that this task has not been seen to open. Empty
  /// unless the task is running and has no health check.
  package func closedPorts(of task: ClusterTask) -> Set<UInt16> {
    guard task.status.state == .running, task.readinessCheck == nil else { return [] }
    return servers[task.serviceID, default: []].subtracting(listening[task.id] ?? [])
  }
}

extension ClusterService {
  /// Whether an update has nothing left but to watch its new tasks: each slot has one, and none has failed. With
  /// start-first order, the old tasks run until that watch ends.
  func isOnlyMonitored(in view: StoreView) -> Bool {
    guard let rollout, rollout.kind == .update, rollout.failures == 0 else { return false }
    let tasks = view.tasks(ofService: id)
    let new = tasks.filter { $0.revision == revision && $0.isMeantToRun }
    // The planner counts a crash as a failure of the rollout only in its next pass.
    if new.contains(where: { $0.status.lastExit?.isCrash == true }) { return false }
    let renewed = Set(new.map(\.displayName))
    let old = tasks.filter { $0.revision != revision }
    let running = old.filter { $0.isMeantToRun || !$0.status.state.isTerminal }
    return renewed.count >= spec.mode.replicas ?? 1
      && running.allSatisfy { !rollout.isBlueGreen && renewed.contains($0.displayName) }
      && renewed.isSuperset(of: old.filter { $0.supersededBy == revision }.map(\.displayName))
  }
}

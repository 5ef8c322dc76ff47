package import ClusterModel

extension DeployVerdict {
  /// What the caller waits for (`DeployWatch` in the API). Clients before 0.4.0 send none, and judge this themselves.
  package struct Watch {
    package var rollouts: [ServiceID: Rollout] = [:]
    package var jobs: [String] = []
    package var wayBack: String?
    package var isLenient = false
    /// Narrows a lenient watch to whether each replica is up, which is what `service create` and `scale` ask.
    package var awaitsOnlyReplicas = false
    /// The services that served before an update and have to serve after it, even if it does not change them. Each maps
    /// to the ports on which a task without a health check has to listen.
    package var servers: [ServiceID: Set<UInt16>] = [:]
    /// The ports on which tasks listen, as far as their nodes have been asked.
    package var listening: [TaskID: Set<UInt16>] = [:]
    /// How long after its start a task may be unhealthy, or lack a port; nil for no limit.
    package var patience: Duration?

    package init() {}
  }
}

extension DeployVerdict.Watch {
  /// The ports that a running task without a check is not known to listen on, although its service did.
  package func closedPorts(of task: ClusterTask) -> Set<UInt16> {
    guard task.status.state == .running, task.readinessCheck == nil else { return [] }
    return servers[task.serviceID, default: []].subtracting(listening[task.id] ?? [])
  }
}

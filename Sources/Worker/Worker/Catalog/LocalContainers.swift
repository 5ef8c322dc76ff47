import ClusterModel

/// Presents this node's tasks as the containers of a Docker daemon. Unlike the cluster's `Catalog`, this view includes
/// jobs, and shows a container as running before it is ready. Those are the containers whose logs users need most.
struct LocalContainers {
  private var assigned: [TaskID: ClusterTask] = [:]
  /// The tasks that have a container, by container id.
  private var running: [String: ClusterTask] = [:]
  /// The stopped tasks, with the final status of their last container. The status in `assigned` is older.
  private var stopped: [TaskID: ClusterTask] = [:]
  private var changes: UInt64 = 0
  private var cached: Catalog?

  func isRunning(_ task: TaskID) -> Bool { running.values.contains { $0.id == task } }

  mutating func apply(_ state: Assignment) {
    state.apply(\.tasks, to: &assigned) { Self.shown($0, as: $0.status.state < .running ? .assigned : .shutdown) }
    stopped = stopped.filter { assigned[$0.key] != nil }
    changes += 1
  }

  mutating func started(_ container: TaskContainer, at time: Timestamp) {
    var task = Self.shown(container.task, as: .running)
    task.status.attempt = container.attempt
    task.status.since = time
    task.status.startedAt = time
    task.status.lastExit = stopped[task.id]?.status.lastExit ?? task.status.lastExit
    running[container.id] = task
    changes += 1
  }

  /// Records that a container has ended.
  /// - Parameter exit: nil if the container never ran.
  mutating func ended(_ containerID: String, with exit: ExitStatus? = nil) {
    guard var task = running.removeValue(forKey: containerID) else { return }
    task.status.state = .shutdown
    task.status.lastExit = exit
    if assigned[task.id] != nil { stopped[task.id] = task }
    changes += 1
  }

  /// Returns the cluster's catalog, with its tasks replaced by the tasks of this node.
  mutating func catalog(in cluster: Catalog) -> Catalog {
    let version = cluster.version + changes
    if let cached, cached.version == version { return cached }
    let others = cluster.records.values.filter { if case .task = $0 { false } else { true } }
    let own = (Array(assigned.values) + stopped.values + running.values).map { completed($0, from: cluster) }
    var catalog = Catalog(others + own.map(CatalogRecord.task))
    catalog.version = version
    cached = catalog
    return catalog
  }

  /// Adds what the task's supervisor has reported: the health of a container that runs, and whether one that has ended
  /// will be restarted.
  private func completed(_ local: ClusterTask, from cluster: Catalog) -> ClusterTask {
    var task = local
    task.desiredState = assigned[task.id]?.desiredState ?? task.desiredState
    guard let reported = cluster.task(task.id), reported.status.attempt >= task.status.attempt else { return task }
    task.address = reported.address ?? task.address
    task.status.imageDigest = reported.status.imageDigest
    task.status.exposedPorts = reported.status.exposedPorts
    if task.status.state == .running {
      if reported.status.attempt == task.status.attempt { task.status.health = reported.status.health }
    } else if ![.starting, .running, .stopping].contains(reported.status.state) {
      task.status.state = reported.status.state
      task.status.isStopped = reported.status.isStopped
      task.status.lastExit = task.status.lastExit ?? reported.status.lastExit
      task.status.startedAt = task.status.startedAt ?? reported.status.startedAt
    }
    return task
  }

  /// Returns the task with its state set to `state`, and with only the fields that the Docker API may expose.
  private static func shown(_ task: ClusterTask, as state: TaskState) -> ClusterTask {
    var copy = CatalogRecord.shown(task)
    copy.status.state = state
    copy.status.health = nil
    return copy
  }
}

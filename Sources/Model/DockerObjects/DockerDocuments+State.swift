package import ClusterModel

/// A `ContainerState` as the API shows it. To a proxy, a container runs only while it should get requests.
extension DockerDocuments {
  func state(of task: ClusterTask) -> ContainerState {
    var state = ContainerState(task, isUp: isUp(task))
    // Traefik drops a container that has any health but `healthy`, so a proxy sees only what agrees with `isRunning`.
    if !isForMonitor, (state.health == .healthy) != isRunning(task) { state.health = nil }
    return state
  }

  func status(of task: ClusterTask) -> String {
    if isForMonitor { return state(of: task).status.rawValue }
    if isRunning(task) { return "running" }
    return task.status.state < .running ? "created" : "exited"
  }

  /// Whether a list without `all` has the container.
  package func isListed(_ task: ClusterTask) -> Bool { isForMonitor ? state(of: task).isListed : isRunning(task) }

  func health(of task: ClusterTask) -> TaskHealth.State? { state(of: task).health }

  func lastExit(of task: ClusterTask) -> ExitStatus? { state(of: task).lastExit }

  func stateDocument(of task: ClusterTask) -> [String: Any] {
    state(of: task).document.merging(["Status": status(of: task), "Running": isListed(task)]) { $1 }
  }

  /// Whether the container's process runs. A proxy's catalog shows it as starting until it is ready.
  private func isUp(_ task: ClusterTask) -> Bool {
    if isRunning(task) { return true }
    return task.status.state == .starting && task.status.health != nil
      && task.nodeID.flatMap(catalog.node)?.state == .ready
  }
}

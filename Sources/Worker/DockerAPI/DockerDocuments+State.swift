import ClusterModel

/// A container's state, health and status text.
extension DockerDocuments {
  func status(of task: ClusterTask) -> String {
    if isRunning(task) { return "running" }
    if isForMonitor, isRestarting(task) { return "restarting" }
    if isForMonitor, lastExit(of: task) != nil { return "exited" }
    return task.status.state < .running ? "created" : "exited"
  }

  /// Whether a list without `all` has the container.
  func isListed(_ task: ClusterTask) -> Bool { ["running", "restarting"].contains(status(of: task)) }

  /// Nil without a health check. Traefik drops a container that has any health but `healthy`, so a proxy is told only
  /// what agrees with `isRunning`.
  func health(of task: ClusterTask) -> TaskHealth.State? {
    guard let state = task.status.health?.state, isUp(task) else { return nil }
    return isForMonitor || (state == .healthy) == isRunning(task) ? state : nil
  }

  /// How the task's last container ended; nil if none has run.
  func lastExit(of task: ClusterTask) -> ExitStatus? {
    task.status.lastExit.flatMap { $0.cause == .couldNotStart ? nil : $0 }
  }

  /// The STATUS column of `docker ps`, from which clients also read the health.
  func statusText(of task: ClusterTask) -> String {
    if isUp(task) {
      let suffix = health(of: task).map { $0 == .starting ? " (health: starting)" : " (\($0))" }
      return "Up \(Self.durationText(now - task.status.since))\(suffix ?? "")"
    }
    let word = isRestarting(task) ? "Restarting" : "Exited"
    if let exit = lastExit(of: task) { return "\(word) (\(exit.code)) \(Self.durationText(now - exit.at)) ago" }
    return task.status.state < .running ? "Created" : word
  }

  /// The `State` of an inspection.
  func stateDocument(of task: ClusterTask) -> [String: Any] {
    let exit = lastExit(of: task)
    var state: [String: Any] = [
      "Status": status(of: task), "Running": isListed(task), "Restarting": isRestarting(task),
      "Paused": false, "Dead": false,
    ]
    // The start of a container that has ended is not recorded, but it must not lie after the end.
    state["StartedAt"] = (isUp(task) ? task.status.since : exit?.at ?? task.status.since).rfc3339Nano
    state["FinishedAt"] = exit?.at.rfc3339Nano ?? Timestamp.dockerNever
    state["ExitCode"] = isUp(task) ? 0 : Int(exit?.code ?? 0)
    state["OOMKilled"] = !isUp(task) && exit?.cause == .outOfMemory
    state["Health"] = health(of: task).map { ["Status": "\($0)", "Log": [String]()] as [String: Any] }
    return state
  }

  /// Whether the container's process runs. A proxy's catalog shows it as starting until it is ready.
  private func isUp(_ task: ClusterTask) -> Bool {
    if isRunning(task) { return true }
    return task.status.state == .starting && task.status.health != nil
      && task.nodeID.flatMap(catalog.node)?.state == .ready
  }

  private func isRestarting(_ task: ClusterTask) -> Bool {
    guard task.isMeantToRun, task.status.state < .running, !task.status.isStopped, !isUp(task) else { return false }
    return lastExit(of: task) != nil
  }

  /// Words a duration as Docker does: https://pkg.go.dev/github.com/docker/go-units#HumanDuration
  static func durationText(_ duration: Duration) -> String {
    let seconds = duration.components.seconds
    let hours = (seconds + 1800) / 3600
    switch seconds {
    case ..<1: return "Less than a second"
    case 1: return "1 second"
    case ..<60: return "\(seconds) seconds"
    case ..<120: return "About a minute"
    case ..<3600: return "\(seconds / 60) minutes"
    default: break
    }
    switch hours {
    case 1: return "About an hour"
    case ..<48: return "\(hours) hours"
    case ..<(24 * 14): return "\(hours / 24) days"
    case ..<(24 * 60): return "\(hours / 24 / 7) weeks"
    case ..<(24 * 730): return "\(hours / 24 / 30) months"
    default: return "\(hours / 24 / 365) years"
    }
  }
}

package import ClusterModel

/// The state, status text and times that Docker would show for a task's container.
package struct ContainerState: Sendable {
  /// Docker's container states. No task is ever paused, removing or dead, but a filter may name those states.
  package enum Status: String, CaseIterable, Sendable {
    case created, running, restarting, exited, paused, removing, dead
  }

  package let status: Status
  /// Nil without a health check, and while the container does not run.
  package var health: TaskHealth.State?
  /// How the task's last container ended; nil if none has run.
  package let lastExit: ExitStatus?
  private let task: ClusterTask

  package init(_ task: ClusterTask) {
    self.init(task, isUp: task.status.state == .running || task.status.state == .stopping)
  }

  /// - Parameter isUp: whether the container's process runs. The state of a task in a `Catalog` does not tell.
  init(_ task: ClusterTask, isUp: Bool) {
    self.task = task
    health = isUp ? task.status.health?.state : nil
    lastExit = task.status.lastExit.flatMap { $0.cause == .couldNotStart ? nil : $0 }
    if isUp {
      status = .running
    } else if task.control.isOnlyCreated {
      status = .created
    } else if task.status.state >= .running || task.status.isStopped {
      status = .exited
    } else if lastExit == nil {
      status = .created
    } else {
      status = task.isMeantToRun ? .restarting : .exited
    }
  }

  /// Whether `docker ps` lists the container without `--all`.
  package var isListed: Bool { status == .running || status == .restarting }

  package var exitCode: Int32 { status == .running ? 0 : task.status.lastExit?.code ?? 0 }

  private var startedAt: Timestamp? {
    if status == .created { return nil }
    // Without a reported start, use a time that does not lie after the end.
    return task.status.startedAt ?? (status == .running ? task.status.since : finishedAt)
  }

  private var finishedAt: Timestamp? { lastExit?.at ?? (status == .exited ? task.status.since : nil) }

  /// The STATUS column of `docker ps`, from which clients also read the health.
  package func text(now: Timestamp) -> String {
    switch status {
    case .running:
      let suffix = health.map { $0 == .starting ? " (health: starting)" : " (\($0))" }
      return "Up \((now - (startedAt ?? now)).dockerText)\(suffix ?? "")"
    case .restarting, .exited:
      let word = status == .exited ? "Exited" : "Restarting"
      return "\(word) (\(exitCode)) \((now - (finishedAt ?? now)).dockerText) ago"
    default:
      return task.status.message.isEmpty || task.control.isOnlyCreated ? "Created" : "Created: \(task.status.message)"
    }
  }

  /// The `State` of an inspection.
  package var document: [String: Any] {
    var state: [String: Any] = [
      "Status": status.rawValue, "Running": isListed, "Restarting": status == .restarting, "Paused": false,
      "Dead": false, "ExitCode": Int(exitCode), "OOMKilled": status != .running && lastExit?.cause == .outOfMemory,
    ]
    state["StartedAt"] = startedAt?.rfc3339Nano ?? Timestamp.dockerNever
    state["FinishedAt"] = finishedAt?.rfc3339Nano ?? Timestamp.dockerNever
    state["Health"] = health.map { ["Status": "\($0)", "Log": failedProbes] as [String: Any] }
    return state
  }

  /// A worker reports only the last probe that has failed.
  private var failedProbes: [[String: Any]] {
    guard let output = task.status.health?.output, !output.isEmpty else { return [] }
    return [["ExitCode": 1, "Output": output]]
  }
}

extension Duration {
  /// The duration in Docker's words: https://pkg.go.dev/github.com/docker/go-units#HumanDuration
  package var dockerText: String {
    let seconds = components.seconds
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

import ClusterModel
import Orchestration
import Stacks

/// Describes how a service failed in a restore drill, an update or its rehearsal. The container's output is separate
/// from `summary`, because it may contain user data and so must not appear in an alert.
struct ContainerFailure: Error {
  /// The service's name. If a temporary copy of a service failed, this is the original's name.
  let service: String
  let summary: String
  let lastLines: [String]
  /// The full description in one line, including the output.
  let details: String
  /// False if the task was never placed on a node, so its image is not to blame.
  private(set) var hasStarted = true
  /// Whether the service may only have been slow to start.
  private(set) var isTimeout = false

  init(of service: String, _ summary: String, output: [String] = []) {
    self.service = service
    self.summary = summary
    lastLines = output
    details = ([summary] + output).joined(separator: ": ")
  }

  init(_ problem: DeployVerdict.Problem, of service: String, task: ClusterTask?) {
    // Drop the advice at the end of the message. It refers to a task that will be gone when the user reads this.
    let reason = problem.message.split(separator: "; ").prefix(2).joined(separator: "; ")
    let lines = problem.lastLines.isEmpty ? task?.lastLines ?? [] : problem.lastLines
    details = "\(service) \(reason)" + (lines.isEmpty ? "" : "; its last lines: \(lines.joined(separator: " | "))")
    self.service = service
    if problem.isOwnWords {
      summary = "\(service) \(problem.message)"
      lastLines = lines
      isTimeout = task?.status.state == .running && task?.readinessCheck == nil
    } else if let exit = task?.status.lastExit, exit.isOwnFault {
      summary = exit.code < 0 ? "\(service) could not start" : "\(service) exited with \(exit.code)"
      lastLines = lines
    } else if let health = task?.status.health, !health.isReady {
      summary = "\(service) did not become healthy"
      lastLines = lines + ["health check: \(health.output)"]
      isTimeout = true
    } else if let task, task.status.state == .pending {
      summary = "\(service) fits no node (\(task.status.message))"
      lastLines = []
      hasStarted = false
    } else {
      summary = "\(service) did not come up"
      lastLines = lines + [reason]
    }
  }

  /// The summary, plus advice on how to give a slow start more time.
  var explanation: String {
    summary + (isTimeout ? " (if it needs more time, give it a healthcheck with a longer start_period)" : "")
  }
}

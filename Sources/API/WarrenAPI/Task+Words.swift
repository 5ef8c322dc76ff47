import ClusterModel
package import WarrenProto

extension Warren_V1_Task {
  /// The task's name for users, such as `web.1`, or `web.<node>` for a global service's task.
  package var displayName: String {
    if hasRun { return "\(serviceName).run-\(id.prefix(6))" }
    return slot > 0 ? "\(serviceName).\(slot)" : "\(serviceName).\(nodeID.isEmpty ? id : nodeID)"
  }

  package var isOneOff: Bool { hasRun && !run.job }
}

extension Warren_V1_TaskStatus {
  /// The state and its explanation, such as `waiting: exited with 1, restart in 2s`.
  package var words: String { explanation.isEmpty ? stateWords : "\(stateWords): \(explanation)" }

  /// The state for display. A running task may get the suffix "(not ready)", "(unhealthy)" or "(staged)".
  package var stateWords: String {
    if stopped, state == .waiting { return "stopped" }
    guard state == .running else { return state.word }
    if hasHealth, !health.ready { return "running (not ready)" }
    if hasHealth, health.state == .unhealthy { return "running (unhealthy)" }
    return standby ? "running (staged)" : state.word
  }

  /// Whether the task is running and, if it has a health check, reports ready.
  package var isUp: Bool { state == .running && (!hasHealth || health.ready) }

  /// The output of the failed probe or hook, or else the status message. For a task that is retrying, the last failure
  /// is appended.
  package var explanation: String {
    if state == .running, hasHealth, !health.output.isEmpty { return health.output }
    if state == .running, !postStartFailure.isEmpty { return postStartFailure }
    let retrying = attempt > 0 && [.preparing, .starting].contains(state) && hasLastExit && !lastExit.reason.isEmpty
    guard retrying, !message.contains(lastExit.reason) else { return message }
    return message.isEmpty ? "before: \(lastExit.reason)" : "\(message); before: \(lastExit.reason)"
  }
}

extension Warren_V1_TaskState {
  package var word: String { TaskState(rawValue: UInt8(clamping: rawValue)).map { "\($0)" } ?? "unknown" }

  package var isTerminal: Bool { TaskState(rawValue: UInt8(clamping: rawValue))?.isTerminal ?? false }
}

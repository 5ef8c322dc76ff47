import ClusterModel
package import WarrenProto

extension Warren_V1_Task {
  /// `web.1`; for a global service's task `web.<node>`.
  package var displayName: String {
    if hasRun { return "\(serviceName).run-\(id.prefix(6))" }
    return slot > 0 ? "\(serviceName).\(slot)" : "\(serviceName).\(nodeID.isEmpty ? id : nodeID)"
  }

  package var isOneOff: Bool { hasRun && !run.job }
}

extension Warren_V1_TaskStatus {
  /// `waiting: exited with 1, restart in 2s`.
  package var words: String { explanation.isEmpty ? stateWords : "\(stateWords): \(explanation)" }

  /// The state, and what the checks of a running task say unless all is well.
  package var stateWords: String {
    if stopped, state == .waiting { return "stopped" }
    guard state == .running else { return state.word }
    if hasHealth, !health.ready { return "running (not ready)" }
    if hasHealth, health.state == .unhealthy { return "running (unhealthy)" }
    return standby ? "running (staged)" : state.word
  }

  /// Whether it runs, and is ready if that is checked.
  package var isUp: Bool { state == .running && (!hasHealth || health.ready) }

  /// What the probe that failed last said; the message; while it is being tried again, with what went wrong before.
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

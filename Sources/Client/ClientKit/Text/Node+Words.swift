package import WarrenProto

extension Warren_V1_Node {
  /// The node's status in one word. `degraded` means that the worker is up but its container runtime is unusable.
  package var statusWord: String {
    if hasRebootDeadline { return "rebooting" }
    return state != .ready ? "down" : runtimeProblem.isEmpty ? "ready" : "degraded"
  }
}

package import WarrenProto

extension Warren_V1_Node {
  /// `degraded`: its worker is there, but its container runtime cannot be used.
  package var statusWord: String {
    if hasRebootDeadline { return "rebooting" }
    return state != .ready ? "down" : runtimeProblem.isEmpty ? "ready" : "degraded"
  }
}

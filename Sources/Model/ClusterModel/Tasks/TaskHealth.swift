/// The combined result of a running task's health checks.
package struct TaskHealth: Hashable, Sendable {
  package enum State: UInt8, Sendable {
    /// Some check has not succeeded yet.
    case starting = 1
    case healthy
    case unhealthy
  }

  package var state: State
  /// Whether the task counts as up, and may get traffic from its published ports.
  package var isReady: Bool
  /// The output of the last failed probe. Empty while the task is healthy.
  package var output: String
  /// The last lines of the container's log at the time when it became unhealthy.
  package var lastLines: [String] = []
  package var unknown = UnknownFields()

  package init(state: State, isReady: Bool, output: String = "") {
    self.state = state
    self.isReady = isReady
    self.output = output
  }
}

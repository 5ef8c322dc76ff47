package import ClusterModel

extension ClusterTask {
  /// Whether the scheduler has assigned the task to a node, so that the node's worker may know about the task. A
  /// non-nil `nodeID` is not enough, because a global service's task has a node id even while it is pending.
  package var isPlaced: Bool { nodeID != nil && status.state != .pending }

  /// Whether the restart policy allows no further attempt. The task keeps its slot, and is not replaced.
  package var hasGivenUp: Bool { status.state == .complete || status.state == .failed }

  /// Whether the task has completed successfully. It keeps its slot, because a replacement would repeat its work.
  package var isDone: Bool { status.state == .complete && isMeantToRun && slot > 0 && run == nil }

  /// Whether the task is up with its `postStart` hooks done, or has completed successfully.
  package var hasStarted: Bool { status.isUp && !awaitsPostStart || status.state == .complete }

  /// Whether the task's process has been started, even if it is unhealthy or has exited since.
  package var hasRun: Bool {
    status.state == .running ? !awaitsPostStart : status.lastExit?.isOwnFault == true && !couldNotStart
  }

  /// Whether the task takes up resources and host ports on this node.
  package func isOccupying(_ node: NodeID) -> Bool { nodeID == node && isPlaced && !status.state.isTerminal }
}

import ClusterModel
package import WarrenProto

extension Warren_V1_Event {
  /// No other event of a task is notable.
  package static let notableTaskActions = [
    "crashed", "exited", "memory-kill", "unhealthy", "failed", "rejected", "warning",
  ]

  /// Whether the event is important enough for a stack's timeline. Routine events, such as a task starting, are not.
  package var isNotable: Bool {
    // Hide events of the temporary stacks used to test restores and updates. Those tests report their own results.
    if [id, name, stack].contains(where: Self.namesDrill) { return false }
    return switch kind {
    case .task where action == "exited": ExitStatus.Cause(legacyReason: message) == .lostWithMachine
    case .task: Self.notableTaskActions.contains(action)
    case .volume: ["frozen", "moved", "left-behind"].contains(action)
    case .service: !["created", "deleting"].contains(action)
    case .stack, .node, .operation, .cluster: true
    default: false
    }
  }

  /// Whether `text` contains the name of a temporary stack that was created to test a restore or an update.
  private static func namesDrill(_ text: String) -> Bool {
    text.split { $0 == " " || $0 == "_" }.contains {
      $0.hasPrefix(Drill.stackPrefix) && $0.count == Drill.stackPrefix.count + 6
    }
  }

  /// Whether the overview page shows the event. A stack's deploy appears once, not once for each changed service, and
  /// so does a boot.
  package var isHeadline: Bool {
    let isPartOfDeploy = kind == .service && !stack.isEmpty && !["stopped", "started", "restarted"].contains(action)
    return isNotable && kind != .volume && action != "exited" && !isPartOfDeploy
  }
}

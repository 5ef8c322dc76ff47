import ClusterModel
import WarrenProto

extension Warren_V1_Event {
  /// Whether a stack's timeline shows the event. It leaves out the routine steps of each task and each object.
  var isNotable: Bool {
    // Hide the events of a drill's or a rehearsal's temporary stack. The operation reports its own result.
    if [id, name, stack].contains(where: Self.namesDrill) { return false }
    return switch kind {
    case .task: ["crashed", "memory-kill", "unhealthy", "failed", "rejected", "warning"].contains(action)
    case .volume: ["frozen", "moved", "left-behind"].contains(action)
    case .service: !["created", "deleting"].contains(action)
    case .stack, .node, .operation, .cluster: true
    default: false
    }
  }

  /// Whether the text has a name that `Drill.stack(of:)` has made.
  private static func namesDrill(_ text: String) -> Bool {
    text.split { $0 == " " || $0 == "_" }.contains {
      $0.hasPrefix(Drill.stackPrefix) && $0.count == Drill.stackPrefix.count + 6
    }
  }

  /// Whether the overview shows the event. For a stack it shows each deploy, and not the changes of single services.
  var isHeadline: Bool {
    let isPartOfDeploy = kind == .service && !stack.isEmpty && !["stopped", "started", "restarted"].contains(action)
    return isNotable && kind != .volume && !isPartOfDeploy
  }
}

import CommandKit
import WarrenAPI
import WarrenProto

struct TaskRow: ListDisplayable {
  static let header = ["ID", "NAME", "NODE", "STATE", "SINCE", "RESTARTS", "ADDRESS", "MESSAGE"]
  static let narrowing = TextTable.Narrowing(note: "MESSAGE", drops: ["ADDRESS", "RESTARTS", "SINCE", "ID"])
  static let emptyText = "No tasks found"

  let task: Warren_V1_Task
  var node: Warren_V1_Node?

  var identifier: String { task.id }
  var cells: [String] {
    let status = task.status
    return [
      task.id, task.displayName, task.nodeID.orDash, task.nodeDown ? "unknown" : status.stateWords,
      TimeText.age(of: status.since),
      "\(status.attempt)", status.address.orDash,
      ([occasion, explanation, lastExit, networkNote, copyNote] + status.warnings.suffix(2))
        .filter { !$0.isEmpty }.joined(separator: "; "),
    ]
  }

  private var occasion: String {
    guard task.run.job else { return "" }
    return task.run.hasScheduledAt ? "for \(task.run.scheduledAt.rfc3339)" : "started by hand"
  }

  /// The task's status message. If that is empty, describes any problem with the task's node, network or volumes.
  private var explanation: String {
    let words = task.nodeDown ? "" : task.status.explanation
    guard words.isEmpty, !task.status.state.isTerminal, let node else { return words }
    if node.state == .down {
      let state = "node \(node.id) is \(node.statusWord)"
      if !task.volumeNote.isEmpty { return "\(state); \(task.volumeNote)" }
      return state + (task.isPinned ? "; it waits, because \(task.pinnedData) is there" : "")
    }
    guard task.status.state == .running else { return node.runtimeProblem }
    let isOnBridge = !task.address.isEmpty && !task.status.address.isEmpty && task.address != task.status.address
    return isOnBridge ? "not in the cluster network yet; 'warren service update --force' moves it" : task.volumeNote
  }

  /// The reason for a running task's last restart.
  private var lastExit: String {
    let status = task.status
    guard status.state == .running, status.hasLastExit, status.lastExit.cause != .stoppedOnRequest else { return "" }
    return "last exit \(TimeText.age(of: status.lastExit.at)) ago: \(status.lastExit.reason)"
  }

  private var networkNote: String {
    guard task.status.state == .running, !task.status.address.isEmpty, let node, !node.networkProblem.isEmpty
    else { return "" }
    return "no service names, because node \(node.id) is outside the cluster network: \(node.networkProblem)"
  }

  /// Warns that the task mounts a copy of a host path, because the original is on another node, as after a drain or a
  /// failover. The copy lacks any edits made since the last deploy.
  private var copyNote: String {
    guard task.status.state == .running,
      let path = task.spec.container.options.livePaths.first(where: { $0.nodeID != task.nodeID })
    else { return "" }
    return "\(path.target) is a copy from the last deploy; the original is on \(path.nodeID)"
  }

  static func rows(_ tasks: [Warren_V1_Task], nodes: [Warren_V1_Node]) -> [TaskRow] {
    let nodes = Dictionary(nodes.map { ($0.id, $0) }) { first, _ in first }
    return tasks.map { TaskRow(task: $0, node: nodes[$0.nodeID]) }
  }
}

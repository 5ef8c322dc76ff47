import ClusterModel
import WarrenProto

/// The kinds of operations on a node. Each has its own limit, so that those which last never use up what others need.
package enum OperationKind: CaseIterable, Sendable {
  case followedLog, log, command, other

  init(_ request: Warren_V1_OperationStart.OneOf_Request?) {
    switch request {
    case .logs(let query): self = query.follow ? .followedLog : .log
    case .exec: self = .command
    default: self = .other
    }
  }

  /// How many may be under way on one node. The logs of a service are read side by side, one for each task.
  package var limit: Int {
    switch self {
    case .followedLog, .log: ClusterNode.mostTasks
    case .command, .other: 256
    }
  }

  /// For messages.
  var plural: String {
    switch self {
    case .followedLog: "followed logs"
    case .log: "requests for logs"
    case .command: "commands"
    case .other: "requests"
    }
  }
}

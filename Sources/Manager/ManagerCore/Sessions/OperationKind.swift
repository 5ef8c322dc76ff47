import ClusterModel
import WarrenProto

/// The kinds of operations on a node. Each has its own limit, so that long-running ones cannot crowd out the others.
package enum OperationKind: CaseIterable, Sendable {
  case followedLog, log, command, other

  init(_ request: Warren_V1_OperationStart.OneOf_Request?) {
    switch request {
    case .logs(let query): self = query.follow ? .followedLog : .log
    case .exec: self = .command
    default: self = .other
    }
  }

  /// How many operations of this kind may run at once on one node. Reading a service's logs takes one for each task.
  package var limit: Int {
    switch self {
    case .followedLog, .log: ClusterNode.mostTasks
    case .command, .other: 256
    }
  }

  /// The kind's name in error messages.
  var plural: String {
    switch self {
    case .followedLog: "followed logs"
    case .log: "requests for logs"
    case .command: "commands"
    case .other: "requests"
    }
  }
}

package import WarrenProto

/// The result of an action that the managers have accepted.
package struct ActionReceipt: Sendable {
  package enum Work: Sendable {
    /// The managers are bringing these services to their new state.
    case convergence([Warren_V1_Service])
    case operation(Warren_V1_Operation)
    /// An empty name means all stacks.
    case backup(stack: String)
    case updates(servicesByStack: [String: [String]])
    /// The services are those that have tasks on the node.
    case drain(node: String, [Warren_V1_Service])

    /// False for work that the dashboard's process has to drive.
    var hasBegun: Bool {
      switch self {
      case .convergence, .operation, .drain: true
      case .backup, .updates: false
      }
    }
  }

  /// What the equivalent command would print beside its result.
  var notes: [String] = []
  var work: Work?
}

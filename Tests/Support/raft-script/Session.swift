import Raft

/// The state of one scenario: a cluster, and the separate configuration that `MembershipCommands` work on.
package struct Session: Sendable {
  var cluster = Cluster()
  private var membership = MembershipCommands()

  package init() {}

  /// The outcome of a directive, apart from the state of the nodes.
  package struct Outcome: Sendable, Equatable {
    /// The result of a quorum or configuration calculation.
    package var result: JSONValue?
    /// Why the directive, or a part of it, was refused.
    package var error: String?
  }

  /// Performs one directive. An error is returned in the outcome, and does not undo the steps before it.
  package mutating func perform(_ directive: Directive) -> Outcome {
    cluster.trace.removeAll()
    do throws(ScriptError) {
      switch directive.command {
      case "reset":
        self = Session()
        return Outcome()
      case "committed":
        return Outcome(result: try MajorityCommands(directive).committed())
      case "vote":
        return Outcome(result: try MajorityCommands(directive).vote())
      case "simple", "enter-joint", "leave-joint":
        let result = membership.perform(directive)
        return Outcome(result: result, error: result["error"]?.string)
      default:
        try cluster.perform(directive)
        return Outcome()
      }
    } catch {
      return Outcome(error: error.description)
    }
  }

  /// The state of every node, by id.
  package var nodes: JSONValue {
    .object(Dictionary(uniqueKeysWithValues: cluster.members.map { ($0.id.description, $0.state) }))
  }

  /// The messages in flight, in the order in which they were sent.
  package var inflight: JSONValue {
    .array(cluster.messages.map(\.json))
  }

  /// The IDs of the nodes that have a `Ready`.
  package var readyNodes: JSONValue {
    .array(cluster.members.filter { $0.node.hasReady }.map { .number($0.id.rawValue) })
  }
}

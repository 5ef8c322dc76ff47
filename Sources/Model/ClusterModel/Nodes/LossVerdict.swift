/// What the loss or the drain of a node would do to a service. The cases go from the best to the worst.
package enum LossVerdict: String, Sendable, CaseIterable, Comparable {
  case serves
  /// Its task keeps running on the drained node, beside its data.
  case stays
  case moves
  case failsOver = "fails-over"
  case startsEmpty = "starts-empty"
  case stops

  package static func < (left: Self, right: Self) -> Bool {
    allCases.drop { $0 != left }.dropFirst().contains(right)
  }
}

/// Why a service would stop, or start without its data.
package enum LossCause: String, Sendable {
  case data, image, room, constraint, port, quorum, lease
  /// A job's run was under way on the node, and no other may start while that one may be alive.
  case run
  /// Its other task, such as that of an update, does not serve.
  case failing
}

extension Sequence<ClusterNode> {
  /// Whether the managers that are up would still be a majority without this node.
  package func keepsQuorum(without id: NodeID) -> Bool {
    let managers = filter(\.holdsLog)
    guard managers.contains(where: { $0.id == id }) else { return true }
    return managers.count { $0.id != id && $0.state == .ready && !$0.isRebooting } > managers.count / 2
  }
}

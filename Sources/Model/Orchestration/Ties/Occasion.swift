package import ClusterModel

/// A reason for a task to leave its node, from the weakest to the strongest. What holds a task against one occasion
/// holds it against the weaker ones too. docs/reference/moves.md has the ladder as a table.
package enum Occasion: Comparable, Sendable {
  /// Also a task that makes way for a failover, or tries another node after crashes.
  case rebalance
  case reboot
  /// Also a change of the user's constraints.
  case drain
  case loss

  /// The occasion for leaving the node as it is now. A task leaves a sound node only as in a drain.
  /// - Parameter node: nil if the node was removed.
  package init(leaving node: ClusterNode?) {
    guard let node, node.isReadyOrRebooting else {
      self = .loss
      return
    }
    self = node.isRebooting ? .reboot : .drain
  }
}

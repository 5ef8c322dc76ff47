/// A manager to which a worker may open its session.
package struct ManagerAddress: Hashable, Sendable {
  package var node: NodeID
  /// The `host:port` of the manager's API.
  package var address: String
  /// The manager's relative share of the workers' sessions. A manager with weight 0 is used only as a last resort, when
  /// no other manager is reachable.
  package var weight: Int

  package init(node: NodeID, address: String, weight: Int = 1) {
    self.node = node
    self.address = address
    self.weight = weight
  }
}

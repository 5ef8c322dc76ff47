package import ClusterModel

/// The cluster's nodes by id, for the planners.
package struct NodeDirectory: Sendable {
  let nodes: [NodeID: ClusterNode]
  let hasOutdatedOrDownNode: Bool

  package init(_ nodes: some Sequence<ClusterNode>) {
    self.nodes = nodes.indexed(by: \.id)
    hasOutdatedOrDownNode = self.nodes.values.contains { $0.isOutdated || $0.state == .down }
  }

  subscript(id: NodeID) -> ClusterNode? { nodes[id] }

  func isUp(_ id: NodeID) -> Bool { nodes[id]?.state == .ready }

  /// Whether the node is up, but outdated: it keeps its tasks, and could start no replacement.
  func isPaused(_ id: NodeID?) -> Bool { id.flatMap { nodes[$0] }.map { $0.state == .ready && $0.isOutdated } ?? false }
}

/// A template's placement constraints, which decide the nodes that its tasks may be on.
struct PlacementRules {
  /// Nil if a stored constraint cannot be parsed. No node matches in that case.
  private let constraints: [Constraint]?

  init(_ placement: Placement) {
    constraints = try? placement.constraints.map { try Constraint(parsing: $0) }
  }

  /// Whether a task may be placed, or stay, on the node. A node that is merely down is still allowed.
  func allow(_ node: ClusterNode) -> Bool { node.availability == .active && match(node) }

  /// Whether the node is a worker that satisfies the constraints. Unlike `allow`, this ignores a drain.
  func match(_ node: ClusterNode) -> Bool {
    node.isWorker && (constraints?.allSatisfy { $0.matches(node) } ?? false)
  }
}

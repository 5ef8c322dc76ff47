package import ClusterModel
package import ClusterStore

extension StoreView {
  /// Whether the node is down, draining or removed.
  package func isLost(_ id: NodeID) -> Bool {
    node(id).map { $0.state != .ready || $0.availability != .active } ?? true
  }

  /// The workers that can be asked for their data.
  package var dataNodes: [ClusterNode] { nodes.filter(\.isWorker) }

  /// After a cluster restore, the workers that have not yet answered and may have newer data than the backup.
  package var awaitedNodes: [NodeID] { cluster?.dataRecovery?.awaited.sorted() ?? [] }

  package func isAwaited(_ node: NodeID?) -> Bool { node.map(awaitedNodes.contains) ?? false }

  package func findNode(_ text: String) throws(WarrenError) -> ClusterNode {
    if text.isEmpty { throw WarrenError(.invalidArgument, "no node is named; the id is empty; give a node's id") }
    if let node = node(NodeID(text)) { return node }
    throw WarrenError(missing: .node(text), "node \(text.quoted) does not exist", see: "warren node list")
  }

  package func isReady(_ id: NodeID?) -> Bool {
    id.flatMap(node).map { $0.state == .ready && $0.isWorker } == true
  }
}

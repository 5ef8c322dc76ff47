package import ClusterModel
package import ClusterStore

extension StoreView {
  package func findNode(_ text: String) throws(WarrenError) -> ClusterNode {
    if text.isEmpty { throw WarrenError(.invalidArgument, "no node is named; the id is empty; give a node's id") }
    if let node = node(NodeID(text)) { return node }
    throw WarrenError(.notFound, "node \(text.quoted) does not exist; no node has this id; see: warren node list")
  }

  package func isReady(_ id: NodeID?) -> Bool {
    id.flatMap(node).map { $0.state == .ready && $0.isWorker } == true
  }

  package func featureLevel(of id: NodeID) -> FeatureLevel { node(id)?.description.featureLevel ?? .base }
}

import ClusterModel
import ClusterStore
package import GRPCCore
import ManagerCore
import OCI
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func pruneImages(
    request: Warren_V1_PruneImagesRequest, context: ServerContext
  ) async throws -> Warren_V1_PruneImagesResponse {
    if request.allNodes, !request.nodeID.isEmpty {
      throw WarrenError(.invalidArgument, "the request names both one node and all nodes; give one of the two")
    }
    guard request.allNodes else {
      let node = try await imageNode(request.nodeID).id
      // Whoever names a node needs room there, so a copy on another node is enough.
      let others = Set(store.view.nodes.map(\.id).filter { $0 != node && canReach($0) })
      return try await context.whileConnected { try await prune(node, request, relyingOn: others) }
    }
    let nodes = try await currentView().nodes.filter(\.isWorker).map(\.id).sorted()
    return try await context.whileConnected {
      var all = Warren_V1_PruneImagesResponse()
      for node in nodes {
        do {
          let part = try await prune(node, request, relyingOn: [])
          all.images += part.images
          all.freedBytes += part.freedBytes
        } catch let error as WarrenError {
          all.notes.append("node \(node) was not pruned: \(canReach(node) ? error.message : "it is not connected")")
        }
      }
      all.references = Set(all.images.map(\.reference)).sorted()
      return all
    }
  }

  private func prune(
    _ node: NodeID, _ request: Warren_V1_PruneImagesRequest, relyingOn others: Set<NodeID>
  ) async throws -> Warren_V1_PruneImagesResponse {
    let operations = try operations(on: node, for: "its images")
    let unused = try await operations.listImages().filter { !$0.inUse }.sorted(on: \.reference)
    let view = store.view
    let named = Set(request.references.compactMap { try? ImageReference($0) }.flatMap(\.storedNames))
    let chosen =
      request.references.isEmpty
      ? ImageUses(view).removable(unused, relyingOn: others, in: view)
      : unused.filter { named.contains($0.reference) }
    var removed = Set(chosen.map(\.reference))
    var answer = Warren_V1_PruneImagesResponse()
    // An empty list would mean all images.
    if !request.dryRun, !chosen.isEmpty {
      if chosen.count < unused.count { try requireCurrentVersion(of: node, to: "remove only some of its images") }
      let result = try await operations.pruneImages(only: removed.sorted())
      removed = Set(result.references)
      answer.freedBytes = result.freedBytes
      try await store.update { try ImageRecords.forgetImages(removed, on: node, in: &$0) }
    }
    answer.references = removed.sorted()
    answer.images = chosen.filter { removed.contains($0.reference) }.map { $0.wire(on: node) }
    return answer
  }
}

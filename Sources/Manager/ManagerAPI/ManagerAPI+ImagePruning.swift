import ClusterModel
import ClusterStore
package import GRPCCore
import ManagerCore
import OCI
import Protection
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
      return try await context.whileConnected { try await prune(node, request) }
    }
    let nodes = try await currentView().nodes.filter(\.isWorker).map(\.id).sorted()
    return try await context.whileConnected {
      var all = Warren_V1_PruneImagesResponse()
      for node in nodes {
        do {
          let part = try await prune(node, request)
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
    _ node: NodeID, _ request: Warren_V1_PruneImagesRequest
  ) async throws -> Warren_V1_PruneImagesResponse {
    let turn = await prunes.enter()
    defer { turn.leave() }
    guard let operations = try? operations(on: node, for: "") else {
      throw WarrenError(.unavailable, "node \(node) is not connected; try again when it is back")
    }
    let unused = try await operations.listImages().filter { !$0.inUse }.sorted(on: \.reference)
    let named = Set(request.references.compactMap { try? ImageReference($0) }.flatMap(\.storedNames))
    var chosen = unused.filter { named.contains($0.reference) }
    if request.references.isEmpty {
      // When only one node is pruned, the aim is to free space there. So even an image that a service needs may be
      // removed, provided that other nodes have enough copies.
      let elsewhere = request.allNodes ? [:] : await recordedImages(onNodesOtherThan: node)
      let uses = ImageUses(store.view)
      let spares = SpareImages(store.view)
      chosen = unused.filter { image in
        if uses.user(of: image.reference) == nil { return true }
        return elsewhere[image.reference].map { !spares.keeps(image, on: node, beside: $0) } ?? false
      }
    }
    var removed = Set(chosen.map(\.reference))
    var answer = Warren_V1_PruneImagesResponse()
    // Skip the call if no image was chosen, because an empty list would mean all images.
    if !request.dryRun, !chosen.isEmpty {
      let result = try await operations.pruneImages(only: removed.sorted())
      removed = Set(result.references)
      answer.freedBytes = result.freedBytes
      try await store.update { try ImageRecords.forgetImages(removed, on: node, in: &$0) }
      for image in removed.intersection(named) { try await noteForDownServices(image, is: nil) }
    }
    if !request.dryRun, request.references.isEmpty { answer.freedBytes += try await operations.pruneDownloads() }
    answer.references = removed.sorted()
    answer.images = chosen.filter { removed.contains($0.reference) }.map { $0.wire(on: node) }
    return answer
  }

  /// Returns the images that have a record, each with the nodes other than `pruned` that still list it when asked.
  func recordedImages(onNodesOtherThan pruned: NodeID) async -> [String: Set<NodeID>] {
    let view = store.view
    var confirmed: [String: Set<NodeID>] = [:]
    for node in Set(view.images.flatMap(\.nodes)) where node != pruned {
      let images = try? await withDeadline(.seconds(20)) { try await operations(on: node, for: "").listImages() }
      for image in images ?? [] where view.isRecorded(image, on: node) {
        confirmed[image.reference, default: []].insert(node)
      }
    }
    return confirmed
  }
}

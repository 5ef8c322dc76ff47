import ClientKit
package import ClusterModel
package import GRPCCore
import OCI
package import WarrenAPI
package import WarrenProto

/// The images that the reachable nodes have reported.
package struct ImageInventory {
  package var images: [Warren_V1_Image] = []

  /// Returns the image's copies, one for each node that has it.
  package func copies(of reference: String) -> [Warren_V1_Image] {
    guard let wanted = try? ImageReference(reference) else { return [] }
    return images.filter { (try? ImageReference($0.reference)) == wanted }
  }

  /// Returns the name of the most recently built image in a service's repository.
  package func lastBuild(of repository: String, deployed: Warren_V1_Service? = nil) -> String? {
    var builds = images.filter { $0.reference.hasPrefix(repository + ":") && !$0.reference.contains("@") }
    // Prefer the build times in the cluster's store, since a worker could report false ones. Old builds have none.
    if builds.contains(where: \.hasRecordedAt) {
      builds = builds.filter(\.hasRecordedAt)
      for index in builds.indices { builds[index].createdAt = builds[index].recordedAt }
    }
    // Count the deployed image even if no node reported it (its node may be down), so an older build is not chosen.
    if let deployed, copies(of: deployed.spec.task.container.image).isEmpty {
      var image = Warren_V1_Image()
      image.reference = deployed.spec.task.container.image
      image.createdAt = deployed.hasRollout ? deployed.rollout.startedAt : deployed.meta.createdAt
      builds.append(image)
    }
    return builds.filter { $0.reference.hasPrefix(repository + ":") }
      .max { Timestamp(wire: $0.createdAt) < Timestamp(wire: $1.createdAt) }?.reference
  }

  /// Returns the name for a newly built image, normally `REPOSITORY:ID`. If an older build has that name, a suffix such
  /// as `-2` is added. A reused name would keep its old timestamp, so the image would not count as the latest build.
  package func reference(forBuild id: String, of repository: String) -> String {
    let plain = "\(repository):\(id)"
    if let last = lastBuild(of: repository), last.hasPrefix(plain) { return last }
    let taken = Set(images.map(\.reference))
    guard taken.contains(plain) else { return plain }
    return (2...).lazy.map { "\(plain)-\($0)" }.first { !taken.contains($0) } ?? plain
  }
}

extension ImageInventory {
  package init(of nodes: [ClusterNode], _ client: WarrenClient) async {
    let lists = await withTaskGroup(of: [Warren_V1_Image]?.self) { group in
      for node in nodes.readyWorkers {
        group.addTask { try? await client.images(on: node.id.rawValue, .limited(to: .seconds(20))) }
      }
      return await group.reduce(into: [Warren_V1_Image]()) { $0 += $1 ?? [] }
    }
    self.init(images: lists)
  }
}

extension WarrenClient {
  /// Removes the images from their nodes, except those that a task on the same node uses.
  package func removeImages(
    _ copies: [Warren_V1_Image], _ options: CallOptions
  ) async throws -> (removed: [String], inUse: [String]) {
    // Require a recent manager. An older one would remove all unused images instead of only these.
    try await require(.verification, options)
    var inUse: Set<String> = []
    for (node, images) in Dictionary(grouping: copies, by: \.nodeID) {
      var request = Warren_V1_PruneImagesRequest()
      request.nodeID = node
      request.references = images.map(\.reference)
      let removed = try await call { [request] in try await $0.pruneImages(request, options: options) }.references
      inUse.formUnion(Set(request.references).subtracting(removed))
    }
    return (Set(copies.map(\.reference)).subtracting(inUse).sorted(), inUse.sorted())
  }
}

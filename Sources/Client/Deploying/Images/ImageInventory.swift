import ClientKit
package import ClusterModel
package import GRPCCore
package import Manifests
package import OCI
package import WarrenAPI
package import WarrenProto

/// The images that the reachable nodes have reported.
package struct ImageInventory {
  package var images: [Warren_V1_Image]

  package init(images: [Warren_V1_Image] = []) { self.images = images }

  /// Returns the image's copies, one for each node that has it.
  package func copies(of reference: String) -> [Warren_V1_Image] {
    guard let wanted = try? ImageReference(reference) else { return [] }
    return images.filter { (try? ImageReference($0.reference)) == wanted }
  }

  /// Returns the copy that last got this name.
  package func newestCopy(of reference: String) -> Warren_V1_Image? {
    copies(of: reference).max { Timestamp(wire: $0.createdAt) < Timestamp(wire: $1.createdAt) }
  }

  /// Returns the name of the most recent build that the service may run.
  package func lastBuild(for service: DeclaredService, deployed: Warren_V1_Service? = nil) -> String? {
    guard let repository = service.build?.repository else { return nil }
    // A build without a mark might be for any `image`, so it counts only until the service's first build with one.
    let hasMarks = lastBuild(deployed: deployed) { $0.repository == repository && $0.mark != nil } != nil
    return lastBuild(deployed: deployed) { $0.serves(service.image, in: repository) && ($0.mark != nil || !hasMarks) }
  }

  /// Returns the most recent build of a service without an `image` key, by Compose's name for it: `PROJECT-SERVICE`.
  package func lastBuild(defaultName: String) -> String? {
    guard let name = defaultName.wholeMatch(of: /([a-z0-9._-]+)(:latest)?/)?.1 else { return nil }
    let repository = BuildName.repository(for: String(name))
    return lastBuild { $0.serves(repository, in: repository) }
  }

  /// Whether another image has been pulled, loaded or tagged under the service's `image` name since that build.
  package func isSuperseded(_ build: String, for service: DeclaredService) -> Bool {
    guard service.namesImage, let named = newestCopy(of: service.image), BuildName(build)?.mark != nil,
      let built = copies(of: build).min(by: { Timestamp(wire: $0.createdAt) < Timestamp(wire: $1.createdAt) })
    else { return false }
    let chosenAt = max(Timestamp(wire: built.createdAt), Timestamp(wire: built.recordedAt))
    return named.digest != built.digest && chosenAt < Timestamp(wire: named.createdAt)
  }

  func lastBuild(deployed: Warren_V1_Service? = nil, where isWanted: (BuildName) -> Bool) -> String? {
    func matches(_ image: Warren_V1_Image) -> Bool { BuildName(image.reference).map(isWanted) ?? false }
    var builds = images.filter(matches)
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
    return builds.filter(matches).max { Timestamp(wire: $0.createdAt) < Timestamp(wire: $1.createdAt) }?.reference
  }

  /// Returns the name for a newly built image. If an older build has that name, a suffix such as `-2` is added. A reused
  /// name would keep its old timestamp, so the image would not count as the latest build.
  package func reference(forBuild name: BuildName) -> String {
    let plain = "\(name)"
    let last = lastBuild { $0.repository == name.repository && $0.mark == name.mark }
    if let last, BuildName(last) == name { return last }
    let taken = Set(images.map(\.reference))
    guard taken.contains(plain) else { return plain }
    return (2...).lazy.map { "\(plain)-\($0)" }.first { !taken.contains($0) } ?? plain
  }
}

extension ImageInventory {
  package init(of nodes: [ClusterNode], withDefaults: Bool = false, _ client: WarrenClient) async {
    let lists = await withTaskGroup(of: [Warren_V1_Image]?.self) { group in
      for node in nodes.readyWorkers {
        group.addTask {
          try? await client.images(on: node.id.rawValue, withDefaults: withDefaults, .limited(to: .seconds(20)))
        }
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

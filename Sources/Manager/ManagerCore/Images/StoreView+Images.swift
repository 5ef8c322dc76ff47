package import ClusterModel
package import ClusterStore
import OCI

extension StoreView {
  /// Returns the record of the image that the service runs, or nil if that image was pulled from a registry.
  package func imageRecord(of service: ClusterService) -> ImageRecord? {
    imageRecord(of: service.spec.task.container.image, pinnedTo: service.imageDigest ?? "")
  }

  /// Returns the record of the image with the pinned digest, or else of a built or loaded image with the same name. The
  /// latter may be a build for another architecture, or an archive loaded because no registry is reachable.
  package func imageRecord(of image: String, pinnedTo digest: String = "") -> ImageRecord? {
    guard !images.isEmpty, let name = try? ImageReference(image).description else { return nil }
    let named = images[Identifier(name)]
    if digest.isEmpty || named?.digests.contains(digest) == true { return named }
    return images[Identifier("\(name)@\(digest)")] ?? (named?.origin == .registry ? nil : named)
  }

  /// When the image was loaded, or for a build, when a stack last returned to it. `up` runs the build with the latest
  /// time, so a rollback outranks the build that it rejected.
  package func choiceTime(of record: ImageRecord) -> Timestamp {
    guard BuildName(record.id.rawValue) != nil else { return record.meta.createdAt }
    let rollbacks = stackDeploys.filter { $0.restores != nil && $0.images.values.contains(record.id.rawValue) }
    return rollbacks.map(\.meta.createdAt).reduce(record.meta.createdAt, max)
  }

  /// Returns the record with this name, and the records of earlier images that had the name.
  package func imageRecords(named image: String) -> [ImageRecord] {
    guard !images.isEmpty, let name = try? ImageReference(image).description else { return [] }
    return images.filter { $0.name == name }.sorted(on: \.id)
  }

  /// Whether other nodes may copy this image from the node.
  package func isRecorded(_ image: NodeImage, on node: NodeID) -> Bool {
    images[Identifier(image.reference)].map { $0.matches(image) && $0.nodes.contains(node) } ?? false
  }

  /// The last check of the service's image; nil if the service's image has changed since that check.
  package func imageCheck(of service: ClusterService) -> ImageCheck? {
    service.spec.stack.flatMap(stack)?.imageChecks.first {
      $0.service == service.spec.name && $0.image == service.spec.task.container.image
        && $0.runningDigest == service.imageDigest ?? ""
    }
  }

  /// Returns the nodes that may be asked for a copy of an image.
  ///
  /// If the image has no record, for example because 0.2.0 loaded it, only managers are trusted, since root on a
  /// manager is an administrator.
  package func imageSources(_ record: ImageRecord?, for destination: NodeID) -> [NodeID] {
    nodes.filter { $0.id != destination && record?.nodes.contains($0.id) ?? ($0.memberID != 0) }.map(\.id)
  }
}

extension ClusterNode {
  package var isShortOfSpace: Bool { faults?.isDiskLow == true || !diskPressure.isEmpty }
}

package import ClusterModel
package import ClusterStore
import OCI

extension StoreView {
  /// Returns the record of the image that the service runs, or nil if that image was pulled from a registry.
  package func imageRecord(of service: ClusterService) -> ImageRecord? {
    imageRecord(of: service.spec.task.container.image, pinnedTo: service.imageDigest ?? "")
  }

  /// Returns the record with the pinned digest. If there is none, returns the record of a local image with that name.
  /// That image may be the build for another architecture, or an archive for a site that reaches no registry.
  package func imageRecord(of image: String, pinnedTo digest: String = "") -> ImageRecord? {
    guard !images.isEmpty, let name = try? ImageReference(image).description else { return nil }
    let named = images[Identifier(name)]
    if digest.isEmpty || named?.digests.contains(digest) == true { return named }
    return images[Identifier("\(name)@\(digest)")] ?? (named?.origin == .registry ? nil : named)
  }

  /// Returns the record with this name, and the records of earlier images that had the name.
  package func imageRecords(named image: String) -> [ImageRecord] {
    guard !images.isEmpty, let name = try? ImageReference(image).description else { return [] }
    return images.filter { $0.name == name }.sorted(on: \.id)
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
  /// Without a record, as for an image that 0.2.0 has loaded, only managers are trusted, because root on a manager is
  /// an administrator. While a manager is too old for records to be stored, every node is a source, which matches that
  /// manager's behavior as leader.
  package func imageSources(_ record: ImageRecord?, for destination: NodeID) -> [NodeID] {
    let keepsRecords = supports(.safeguards)
    return nodes.filter { node in
      guard node.id != destination, node.description.featureLevel >= .stacks else { return false }
      return record?.nodes.contains(node.id) ?? (node.memberID != 0 || !keepsRecords)
    }.map(\.id)
  }
}

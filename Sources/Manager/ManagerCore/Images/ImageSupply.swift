package import ClusterModel
package import ClusterStore
import OCI

/// Decides how a node gets an image that it lacks.
package enum ImageSupply: Equatable {
  /// Copy the image from a node or a backup that has it under this name.
  case copy(String)
  /// Use the image that was loaded on the node under this name, instead of any digest that the task is pinned to.
  case own
  case registry

  /// - Parameter name: the normalised reference of `missing`.
  package init(of missing: MissingImage, name: String, for node: NodeID, in view: StoreView) {
    let record = view.imageRecord(of: name, pinnedTo: missing.digest)
    let architectures = record?.nodes.compactMap(view.node).map(\.description.architecture) ?? []
    let fits = architectures.isEmpty || architectures.contains(view.node(node)?.description.architecture ?? "")
    if record?.digests.contains(missing.ownDigest) == true {
      self = .own
    } else if missing.digest.isEmpty {
      self = .copy(name)
    } else if let record, record.digests.contains(missing.digest), fits {
      self = .copy(record.id.rawValue)
    } else if !missing.ownDigest.isEmpty {
      // If the tag follows a registry, the node's own image is outdated: the node has missed an update.
      self = view.images[Identifier(name)]?.origin == .registry ? .registry : .own
    } else {
      let isLoaded = view.tasks.contains { $0.status.isImageLoaded && $0.status.imageDigest == missing.digest }
      self = isLoaded ? .copy(name) : .registry
    }
  }

  /// The `NAME@DIGEST` that a node may take from a peer while it cannot reach the registry, or nil.
  ///
  /// That is only a digest to which the leader has pinned one of the node's tasks, because the service has then had
  /// the image before. Anyone can write a digest into an image's name.
  package static func pulledCopy(of missing: MissingImage, for node: NodeID, in view: StoreView) -> String? {
    let isPinned = view.tasks(onNode: node).contains { task in
      (task.spec.container.image, task.imageDigest) == (missing.reference, missing.digest)
        || task.nextImage?.reference == missing.reference && task.nextImage?.digest == missing.digest
    }
    guard isPinned, !missing.digest.isEmpty else { return nil }
    return try? ImageReference(ContainerSpec(image: missing.reference).image(pinnedTo: missing.digest)).description
  }
}

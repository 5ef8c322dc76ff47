package import ClusterModel
package import ClusterStore

/// Decides how a node gets an image that it lacks.
package enum ImageSupply: Equatable {
  /// Copy the image from a node or a backup that has it under this name.
  case copy(String)
  /// Use the image that was loaded on the node under this name, instead of the digest that the task is pinned to.
  case own
  case registry

  /// - Parameter name: the normalised reference of `missing`.
  package init(of missing: MissingImage, name: String, for node: NodeID, in view: StoreView) {
    let record = view.imageRecord(of: name, pinnedTo: missing.digest)
    let architectures = record?.nodes.compactMap(view.node).map(\.description.architecture) ?? []
    let fits = architectures.isEmpty || architectures.contains(view.node(node)?.description.architecture ?? "")
    if missing.digest.isEmpty {
      self = .copy(name)
    } else if record?.digests.contains(missing.ownDigest) == true {
      self = .own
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
}

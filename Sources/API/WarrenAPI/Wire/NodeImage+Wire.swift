package import ClusterModel
package import WarrenProto

extension NodeImage {
  package init(wire: Warren_V1_Image) {
    self.init(
      reference: wire.reference, digest: wire.digest, sizeBytes: wire.sizeBytes,
      createdAt: Timestamp(wire: wire.createdAt), inUse: wire.inUse)
    defaults = wire.hasDefaults ? try? ContainerSpec(wire: wire.defaults) : nil
    platform = wire.platform
    isSpare = wire.spare
  }

  /// - Parameter node: the node that has the image.
  package func wire(on node: NodeID, withDefaults: Bool = false) -> Warren_V1_Image {
    .with {
      $0.reference = reference
      $0.digest = digest
      $0.sizeBytes = sizeBytes
      if createdAt != .epoch { $0.createdAt = createdAt.wire }
      $0.nodeID = node.rawValue
      $0.inUse = inUse
      $0.spare = isSpare
      guard withDefaults, let defaults else { return }
      $0.defaults = defaults.wire
      $0.platform = platform
    }
  }
}

extension PullProgress {
  package init(wire: Warren_V1_PullImageProgress) {
    self.init(
      message: wire.message, doneBytes: wire.doneBytes, totalBytes: wire.totalBytes,
      image: wire.hasImage ? NodeImage(wire: wire.image) : nil)
    isRetry = wire.isRetry
  }

  package func wire(on node: NodeID) -> Warren_V1_PullImageProgress {
    .with {
      $0.message = message
      $0.doneBytes = doneBytes
      $0.totalBytes = totalBytes
      $0.isRetry = isRetry
      if let image { $0.image = image.wire(on: node) }
    }
  }
}

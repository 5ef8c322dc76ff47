package import OCI

/// An image that is on this node and unpacked: containers can be made from it at once.
package struct PreparedImage: Sendable, Hashable {
  /// The image's name in containerd: the normalised reference.
  package var reference: String
  /// The image's digest as a registry reports it: the digest of the index, or of the manifest if there is no index.
  package var digest: String
  package var config: ImageConfig
  /// The name of the top layer's snapshot, which becomes the parent of each container's writable layer.
  package var chainID: String
  /// `overlayfs`, or `native` where the kernel or the file system does not support overlays.
  package var snapshotter: String
  /// Whether the image came from a registry rather than an archive, so that other nodes can pull it by digest.
  package var isPulled = false
  /// See `NodeImage.isSpare`.
  var isSpare = false
  /// Why the registry could not be asked whether the tag has moved. Nil if it answered, or did not have to be asked.
  package var refreshProblem: String?

  package init(reference: String, digest: String, config: ImageConfig, chainID: String, snapshotter: String) {
    self.reference = reference
    self.digest = digest
    self.config = config
    self.chainID = chainID
    self.snapshotter = snapshotter
  }
}

/// An image that an administrator has loaded or built. Nodes may fetch the image from other nodes.
package struct ImageRecord: Hashable, Sendable, Identifiable {
  /// Where the image came from. An update or a pull may replace the image only if it came from a registry.
  package enum Origin: UInt8, Sendable {
    /// The origin was not recorded (before 0.6.0, or by Docker). Warren asks the registry whether it has the image.
    case unknown
    case local
    case registry
  }

  /// The normalised reference.
  package var id: Identifier<ImageRecord>
  package var meta = Meta()
  /// The digests of the image's indexes and of each platform's manifest. The leader reads them from the archive itself,
  /// so that it need not trust a worker's report.
  package var digests: Set<String>
  /// The digests of the image's layers. Empty for an image that was loaded before 0.8.0.
  package var layers: Set<String> = []
  /// The total size of the files in the image archive. A transfer of the image between nodes may not exceed this size.
  package var archiveBytes: Int64
  /// The nodes that the image was loaded on or copied to.
  package var nodes: Set<NodeID> = []
  /// The name of a service that has used the image. Empty if no service has used it since it was loaded.
  package var lastUser = ""
  /// When the leader found that nothing refers to the image any more.
  package var unusedSince: Timestamp?
  package var origin = Origin.unknown
  /// The image's digest in Docker, which differs from the digest of its `docker save` archive.
  package var originDigest = ""
  /// Whether a newer image has taken this image's tag. This one is kept as `NAME:TAG@DIGEST` for pinned revisions.
  package var isReplaced = false
  package var unknown = UnknownFields()

  package init(reference: String, digests: Set<String>, archiveBytes: Int64) {
    id = Identifier(reference)
    self.digests = digests
    self.archiveBytes = archiveBytes
  }

  /// The reference without a digest.
  package var name: Substring { id.rawValue.prefix { $0 != "@" } }

  package func matches(_ image: NodeImage) -> Bool { image.reference == id.rawValue && digests.contains(image.digest) }
}

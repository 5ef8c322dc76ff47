package struct NodeImage: Sendable, Equatable {
  package var reference: String
  package var digest: String
  package var sizeBytes: Int64
  package var createdAt: Timestamp
  package var inUse: Bool
  /// Whether the image was sent to the node in case another node is lost. It goes when nothing needs it.
  package var isSpare = false
  /// What the image sets for its containers. Nil if that is unknown.
  package var defaults: ContainerSpec?
  /// The image's platform, such as `linux/amd64`. Empty if `defaults` is nil.
  package var platform = ""

  package init(reference: String, digest: String, sizeBytes: Int64, createdAt: Timestamp, inUse: Bool = false) {
    self.reference = reference
    self.digest = digest
    self.sizeBytes = sizeBytes
    self.createdAt = createdAt
    self.inUse = inUse
  }
}

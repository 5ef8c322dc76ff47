/// An image that an administrator has loaded or built. Nodes may copy it from each other.
package struct ImageRecord: Hashable, Sendable, Identifiable {
  /// The normalised reference.
  package var id: Identifier<ImageRecord>
  package var meta = Meta()
  /// Of its indexes and of each platform's manifest. The leader reads them from the archive; no worker is asked.
  package var digests: Set<String>
  /// The size of the archive's files, which limits the size of a copy.
  package var archiveBytes: Int64
  /// The nodes that it was loaded on or copied to.
  package var nodes: Set<NodeID> = []
  /// The name of a service that has named it; empty if none has since it was loaded.
  package var lastUser = ""
  /// When the leader found that nothing names it.
  package var unusedSince: Timestamp?
  package var unknown = UnknownFields()

  package init(reference: String, digests: Set<String>, archiveBytes: Int64) {
    id = Identifier(reference)
    self.digests = digests
    self.archiveBytes = archiveBytes
  }

  package func matches(_ image: NodeImage) -> Bool { image.reference == id.rawValue && digests.contains(image.digest) }
}

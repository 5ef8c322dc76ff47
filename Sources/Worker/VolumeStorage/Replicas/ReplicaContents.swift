/// The primary's description of a copy that it has sent.
package struct ReplicaContents: Codable, Equatable, Sendable {
  package struct Member: Codable, Equatable, Sendable {
    package var name: String
    /// The file name to use after a promotion, if the data is a single file rather than a directory.
    package var baseName: String
    /// Nil for a volume that has had no data yet.
    package var sizeBytes: Int64?
    /// See `OriginalData.identity`.
    package var identity: String?

    package init(name: String, baseName: String, sizeBytes: Int64?) {
      self.name = name
      self.baseName = baseName
      self.sizeBytes = sizeBytes
    }
  }

  package var epoch: UInt64
  package var generation: UInt64
  package var isFenced = false
  /// Whether the copy is for a move rather than a standby.
  package var isTemporary = false
  /// The volumes and paths in the copy, by their data id on the primary.
  package var members: [String: Member] = [:]

  package init(epoch: UInt64, generation: UInt64) {
    self.epoch = epoch
    self.generation = generation
  }

  var idsWithData: Set<String> { Set(members.filter { $0.value.sizeBytes != nil }.keys) }

  /// The volumes and paths whose data `next` discards: it omits them, or copied them from a different directory.
  func replaced(by next: ReplicaContents) -> ReplicaContents {
    var rest = self
    rest.members = members.filter { id, old in
      guard let new = next.members[id], old.sizeBytes != nil else { return old.sizeBytes != nil }
      // Warren 0.3.0 sent no identity for ordinary volumes, so gaining an identity does not count as a replacement.
      return new.identity != old.identity && (old.identity != nil || old.baseName != "data")
    }
    return rest
  }
}

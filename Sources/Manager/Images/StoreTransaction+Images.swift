package import ClusterModel
package import ClusterStore

extension StoreTransaction {
  /// An administrator has loaded this image on the node. Copies of what its name meant before are no longer shared.
  package mutating func record(_ loaded: ImageRecord, on node: NodeID) throws {
    var record = view.images[loaded.id] ?? loaded
    if record.digests != loaded.digests { record.nodes = [] }
    record.digests = loaded.digests
    record.archiveBytes = loaded.archiveBytes
    record.nodes.insert(node)
    try put(record)
  }

  /// Does nothing if the name was loaded with other content during the copy.
  package mutating func noteCopy(of copied: ImageRecord, to node: NodeID) throws {
    guard var record = view.images[copied.id], record.digests == copied.digests else { return }
    record.nodes.insert(node)
    try put(record)
  }

  /// The node no longer has these loaded images. Removed nodes are dropped too, and a record goes with its last node.
  package mutating func forgetImages(_ references: Set<String>, on node: NodeID) throws {
    for old in view.images {
      var record = old
      record.nodes = old.nodes.filter { view.node($0) != nil }
      if references.contains(old.id.rawValue) { record.nodes.remove(node) }
      if record.nodes.isEmpty { try remove(old) } else if record != old { try put(record) }
    }
  }
}

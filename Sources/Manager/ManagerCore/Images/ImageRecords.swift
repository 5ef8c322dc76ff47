package import ClusterModel
package import ClusterStore

/// Stores which nodes have a loaded image.
package enum ImageRecords {
  /// An administrator has loaded this image on the node. Copies of what its name meant before are no longer shared.
  package static func record(_ loaded: ImageRecord, on node: NodeID, in transaction: inout StoreTransaction) throws {
    var record = transaction.view.images[loaded.id] ?? loaded
    if record.digests != loaded.digests { record.nodes = [] }
    record.digests = loaded.digests
    record.archiveBytes = loaded.archiveBytes
    record.lastUser = ""
    record.unusedSince = nil
    record.nodes.insert(node)
    try transaction.put(record)
  }

  /// Does nothing if the name was loaded with other content during the copy.
  package static func noteCopy(of copied: ImageRecord, to node: NodeID, in transaction: inout StoreTransaction) throws {
    guard var record = transaction.view.images[copied.id], record.digests == copied.digests else { return }
    record.nodes.insert(node)
    try transaction.put(record)
  }

  /// The node no longer has these loaded images. Removed nodes are dropped too, and a record goes with its last node.
  package static func forgetImages(
    _ references: Set<String>, on node: NodeID, in transaction: inout StoreTransaction
  ) throws {
    for old in transaction.view.images {
      var record = old
      record.nodes = old.nodes.filter { transaction.view.node($0) != nil }
      if references.contains(old.id.rawValue) { record.nodes.remove(node) }
      if record.nodes.isEmpty { try transaction.remove(old) } else if record != old { try transaction.put(record) }
    }
  }
}

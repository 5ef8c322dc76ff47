package import ClusterModel
package import ClusterStore

/// Stores which nodes have a loaded image.
package enum ImageRecords {
  /// Records that an administrator has loaded this image on the node. If the name referred to a different image before,
  /// the nodes that have that older image are dropped from the record, so that nobody copies it from them.
  package static func record(_ loaded: ImageRecord, on node: NodeID, in transaction: inout StoreTransaction) throws {
    var record = transaction.view.images[loaded.id] ?? loaded
    if record.digests != loaded.digests || record.nodes.isEmpty {
      record.nodes = []
      record.origin = .local
      record.originDigest = ""
    }
    record.digests = loaded.digests
    record.layers = loaded.layers
    record.archiveBytes = loaded.archiveBytes
    record.lastUser = ""
    record.unusedSince = nil
    record.nodes.insert(node)
    try transaction.put(record)
  }

  /// Marks the loaded images of this name as copies of a registry's image, so that updates check the registry's tag.
  /// - Parameter digest: if not empty, the mark takes effect only after a check has found this digest in the registry.
  package static func follow(_ image: String, ifRegistryHas digest: String, in transaction: inout StoreTransaction)
    throws
  {
    let records = transaction.view.imageRecords(named: image)
    if records.isEmpty {
      throw WarrenError(.notFound, "no image \(image.quoted) was built or loaded; see: warren image list")
    }
    if records.contains(where: { $0.name.hasPrefix("localhost/") }) {
      throw WarrenError(.invalidArgument, "the image \(image) is a local build, and its name has no registry")
    }
    for var record in records where record.origin != .registry && (digest.isEmpty || !record.isReplaced) {
      record.origin = digest.isEmpty ? .registry : .unknown
      record.originDigest = digest
      try transaction.put(record)
    }
  }

  /// Marks the image as coming from its registry, after a check has found the image there.
  package static func confirmOrigin(of asked: ImageRecord, in transaction: inout StoreTransaction) throws {
    guard var record = transaction.view.images[asked.id], record.digests == asked.digests, record.origin == .unknown
    else { return }
    record.origin = .registry
    try transaction.put(record)
  }

  /// Updates the records after a tag has moved to another image on the node. The node keeps the earlier image under its
  /// digest.
  /// - Parameters:
  ///   - known: the records of that name from before the move.
  ///   - images: all images that the node has now.
  package static func noteMove(
    of known: [ImageRecord], on node: NodeID, to images: [NodeImage], in transaction: inout StoreTransaction
  ) throws {
    guard let name = known.first?.name else { return }
    let own = images.filter { $0.reference.prefix { $0 != "@" } == name }
    let stale = transaction.view.images.filter { $0.name == name && !own.contains(where: $0.matches) }
    try forgetImages(Set(stale.map(\.id.rawValue)), on: node, in: &transaction)
    for image in own {
      guard let source = known.first(where: { $0.digests.contains(image.digest) }) else { continue }
      var moved = ImageRecord(reference: image.reference, digests: source.digests, archiveBytes: source.archiveBytes)
      moved.origin = source.origin
      moved.originDigest = source.originDigest
      moved.isReplaced = image.reference != name
      var record = transaction.view.images[moved.id] ?? moved
      if record.matches(image), record.nodes.insert(node).inserted { try transaction.put(record) }
    }
  }

  /// Records that the image was copied to the node, unless a different image was loaded under its name in the meantime.
  package static func noteCopy(of copied: ImageRecord, to node: NodeID, in transaction: inout StoreTransaction) throws {
    guard var record = transaction.view.images[copied.id], record.digests == copied.digests else { return }
    record.nodes.insert(node)
    try transaction.put(record)
  }

  /// Records that the node no longer has these images. Also forgets removed nodes, and deletes records without nodes.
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

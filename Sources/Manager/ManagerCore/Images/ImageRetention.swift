import ClusterModel
import ClusterStore
import OCI

/// Decides when to remove a built or loaded image that nothing refers to.
///
/// No registry has such an image, so it is removed at once only if it has lost its tag or later versions have pushed it
/// out of the history. Any other unused image may be waiting for its first deploy, or for the `compose up` after a
/// `compose down`.
struct ImageRetention {
  static let period = Duration.seconds(7 * 86_400)
  /// How long a node that is short of space keeps a never-used image, so that the image survives while the deploy's
  /// other images are built.
  static let periodBeforeFirstUse = Duration.seconds(600)

  let now: Timestamp

  /// Stores for each image whether it is in use, and, if it is not, since when it has been unused.
  func noteUses(in transaction: inout StoreTransaction) throws {
    let uses = ImageUses(transaction.view)
    for old in transaction.view.images {
      var record = old
      let user = uses.user(of: record.id.rawValue)
      record.lastUser = user ?? record.lastUser
      record.unusedSince = user == nil ? record.unusedSince ?? now : nil
      if record != old { try transaction.put(record) }
    }
  }

  /// The images to remove, by node.
  func expired(in view: StoreView) -> [NodeID: [String]] {
    let uses = ImageUses(view)
    var expired: [NodeID: [String]] = [:]
    for record in view.images.sorted(on: \.id) where uses.user(of: record.id.rawValue) == nil {
      guard let since = record.unusedSince else { continue }
      let isDue = now - since >= Self.period || record.isReplaced || isReplaced(record, in: view)
      let yieldsSpace = !record.lastUser.isEmpty || now - since >= Self.periodBeforeFirstUse
      for node in record.nodes.compactMap(view.node) {
        let isShortOfSpace = node.faults?.isDiskLow == true || !node.diskPressure.isEmpty
        if isDue || yieldsSpace && isShortOfSpace { expired[node.id, default: []].append(record.id.rawValue) }
      }
    }
    return expired
  }

  /// Whether later versions have pushed the image out of its last user's history. False if the history is not full: in
  /// that case the service was deleted and recreated, perhaps with a mistyped tag.
  private func isReplaced(_ record: ImageRecord, in view: StoreView) -> Bool {
    guard let service = view.service(named: record.lastUser), service.revision >= ClusterService.mostRevisions,
      let successor = try? ImageReference(service.spec.task.container.image)
    else { return false }
    return successor.name == (try? ImageReference(record.id.rawValue))?.name
  }
}

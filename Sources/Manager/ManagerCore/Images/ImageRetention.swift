import ClusterModel
import ClusterStore
import OCI

/// Decides when a built or loaded image that nothing names is removed.
///
/// No registry has such an image. So only one that has lost its tag, or that later versions have pushed out of the
/// history, goes at once. Any other may be waiting for its first deploy, or for the `compose up` after a `compose
/// down`.
struct ImageRetention {
  static let period = Duration.seconds(7 * 86_400)
  /// On a node that is short of space. It leaves time for the other builds of a deploy.
  static let periodBeforeFirstUse = Duration.seconds(600)

  let now: Timestamp

  /// Stores for each record whether something names it.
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

  /// A service with a short history was deleted and made again, perhaps with a mistyped tag.
  private func isReplaced(_ record: ImageRecord, in view: StoreView) -> Bool {
    guard let service = view.service(named: record.lastUser), service.revision >= ClusterService.mostRevisions,
      let successor = try? ImageReference(service.spec.task.container.image)
    else { return false }
    return successor.name == (try? ImageReference(record.id.rawValue))?.name
  }
}

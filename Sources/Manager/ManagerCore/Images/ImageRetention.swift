import ClusterModel
import ClusterStore
import OCI

/// Decides when to remove a built or loaded image that nothing refers to.
///
/// Any such image goes once its tag has moved to another image, or newer versions have pushed it out of its service's
/// history. Otherwise one that a user has loaded or named stays until a prune, since its name would then fetch
/// an unrelated image from a registry. A short disk loses only images that can be built, pulled or copied again.
struct ImageRetention {
  static let period = Duration.seconds(7 * 86_400)
  /// How long a never-used image is kept even on a node that is low on disk space. This gives a deploy time to build
  /// its other images.
  static let periodBeforeFirstUse = Duration.seconds(600)

  let now: Timestamp

  /// Updates each image record with the service that last used the image, and the time when the image became unused.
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
      let isOwn = record.origin != .registry && BuildName(record.id.rawValue) == nil
      let isDue = record.isReplaced || isReplaced(record, in: view) || !isOwn && now - since >= Self.period
      let nodes = record.nodes.compactMap(view.node)
      let existsElsewhere = !isOwn || nodes.contains { $0.state == .ready && !$0.isShortOfSpace }
      let yieldsSpace = existsElsewhere && (!record.lastUser.isEmpty || now - since >= Self.periodBeforeFirstUse)
      for node in nodes where isDue || yieldsSpace && node.isShortOfSpace {
        expired[node.id, default: []].append(record.id.rawValue)
      }
    }
    return expired
  }

  /// Whether newer versions have pushed the image out of the revision history of the service that last used it. False
  /// if that history is not full, because the service was then deleted and recreated, perhaps with a mistyped tag.
  private func isReplaced(_ record: ImageRecord, in view: StoreView) -> Bool {
    guard let service = view.service(named: record.lastUser), service.revision >= ClusterService.mostRevisions,
      let successor = try? ImageReference(service.spec.task.container.image)
    else { return false }
    return successor.name == (try? ImageReference(record.id.rawValue))?.name
  }
}

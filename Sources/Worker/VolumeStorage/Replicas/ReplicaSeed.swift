import ClusterModel
import Foundation

/// An old copy of a volume or path, left on this node from before the data got a different primary. A new replica
/// starts from this copy, so only the differences are sent.
package struct ReplicaSeed: Sendable {
  let dataID: String
  /// The host path of the old copy on this node; nil if the data was a volume.
  let hostPath: String?

  package init(dataID: String, hostPath: String?) {
    self.dataID = dataID
    self.hostPath = hostPath
  }
}

extension ReplicaDirectory {
  /// Copies the seed into `directory`. If the seed is missing or there is no room, rsync later sends everything.
  /// - Returns: whether the seed was copied.
  @discardableResult func fill(_ directory: String, from seed: ReplicaSeed) async throws -> Bool {
    for source in try sources(of: seed) where fileType(of: source) == S_IFDIR {
      let isCopied = (try? await copies.mirror([directory: OriginalData(ownPath: source, name: source)])) != nil
      try Task.checkCancellation()
      unlink(CopyIndex.file(ofCopyAt: "\(directory)/data"))
      if isCopied { return true }
    }
    return false
  }

  /// The live volume comes before the trash, because a switchover may move the volume to the trash at any moment.
  func sources(of seed: ReplicaSeed) throws -> [String] {
    [try directories.data(seed.dataID), "\(try directories.trash.path(seed.dataID))/data", seed.hostPath]
      .compactMap(\.self)
  }
}

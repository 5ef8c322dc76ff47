import ClusterModel
import Foundation

/// Data of a member from before its primary changed. A replica that starts from it needs only the differences.
package struct ReplicaSeed: Sendable {
  let dataID: String
  /// The user's directory on this node, if the member was one.
  let hostPath: String?

  package init(dataID: String, hostPath: String?) {
    self.dataID = dataID
    self.hostPath = hostPath
  }
}

extension ReplicaDirectory {
  /// Copies the seed, which stays where it is. Without one, or without room, rsync sends everything.
  func fill(_ directory: String, from seed: ReplicaSeed) async throws {
    // In this order, because a switchover puts the volume into the trash at about this time.
    let own = [try directories.data(seed.dataID), "\(try directories.trash.path(seed.dataID))/data"]
    for source in own + [seed.hostPath].compactMap(\.self) where fileType(of: source) == S_IFDIR {
      let isCopied = (try? await copies.mirror([directory: OriginalData(ownPath: source, name: source)])) != nil
      try Task.checkCancellation()
      unlink(CopyIndex.file(ofCopyAt: "\(directory)/data"))
      if isCopied { return }
    }
  }
}

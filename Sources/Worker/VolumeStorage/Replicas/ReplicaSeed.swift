import ClusterModel
import Foundation

/// A member's data from before its primary changed. A new replica starts from it, so only the differences are sent.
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
  /// Copies the seed into `directory`. If the seed is missing or there is no room, rsync later sends everything.
  func fill(_ directory: String, from seed: ReplicaSeed) async throws {
    // Try the volume before the trash, because a switchover moves it there at about this time.
    let own = [try directories.data(seed.dataID), "\(try directories.trash.path(seed.dataID))/data"]
    for source in own + [seed.hostPath].compactMap(\.self) where fileType(of: source) == S_IFDIR {
      let isCopied = (try? await copies.mirror([directory: OriginalData(ownPath: source, name: source)])) != nil
      try Task.checkCancellation()
      unlink(CopyIndex.file(ofCopyAt: "\(directory)/data"))
      if isCopied { return }
    }
  }
}

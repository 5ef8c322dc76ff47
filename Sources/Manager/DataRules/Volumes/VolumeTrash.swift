package import ClusterModel
import ClusterStore
import ManagerCore

/// The result of trashing or deleting a directory that no longer belongs to a volume.
enum DisposalResult: Equatable, Sendable {
  case trashed
  /// The directory was deleted, or never existed.
  case gone
  /// The directory is still on its node, where it is listed as unknown.
  case left(reason: String)
}

extension VolumeCopier {
  /// Moves the directory to its node's trash if `location.trashed` is set, and otherwise deletes it.
  func dispose(of location: DataLocation) async -> DisposalResult {
    guard let node = try? operations(on: location.node, for: location.volume) else {
      return .left(reason: "it cannot be reached")
    }
    do {
      return try await withDeadline(.seconds(30)) {
        guard let record = location.trashed else {
          try await node.deleteVolume(location.dataID)
          return .gone
        }
        try await node.trashVolume(record)
        return .trashed
      }
    } catch let error as WarrenError {
      return error.code == .notFound ? .gone : .left(reason: error.message)
    } catch {
      return .left(reason: "it did not answer in time")
    }
  }

  /// Trashes or deletes the volume's directory, as its `disposal` says.
  /// - Returns: false when the caller should try again.
  func dispose(of volume: ClusterVolume, in view: StoreView, now: Timestamp) async -> Bool {
    guard let location = volume.locationToDispose(in: view, now: now), view.node(location.node) != nil,
      case .left = await dispose(of: location)
    else { return true }
    return false
  }
}

extension ClusterVolume {
  /// The location to pass to `VolumeCopier.dispose`. `toTrash` is ignored for a host path or a volume with mount
  /// options, because the node keeps only metadata for those.
  /// - Parameter isExpendable: whether the data is a cache, or has arrived elsewhere without a loss.
  package func location(toTrash: Bool, isExpendable: Bool = false, now: Timestamp) -> DataLocation? {
    var location = location
    if toTrash, !isPath, options.isEmpty { location?.trashed = VolumeCopy(self, deletedAt: now) }
    location?.trashed?.isExpendable = isExpendable
    return location
  }

  /// The location of a record with a `disposal`. Superseded data has one only if its failover has lost nothing.
  func locationToDispose(in view: StoreView, now: Timestamp) -> DataLocation? {
    location(toTrash: disposal == .trash, isExpendable: superseded != nil || view.isCache(self), now: now)
  }
}

extension DataLocation {
  /// Reports what became of the directory, and what the operator can do about it. Empty when it is gone.
  func findings(on result: DisposalResult) -> [Finding] {
    let text: String
    switch result {
    case .gone: return []
    case .trashed:
      text =
        "the earlier data of volume \(volume) is in the trash "
        + "for \(trashed?.isExpendable == true ? "up to " : "")7 days; "
        + "to get it back: warren volume undelete \(dataID) --replace"
    case .left(let reason):
      text =
        "node \(node) still has the data of volume \(volume), because \(reason); "
        + "it is listed as unknown; to delete it: warren volume delete --now \(dataID)\(VolumeCopy.idSuffix)"
    }
    return [Finding(result == .trashed ? .kept : .dataLeft, ObjectName(.volume, volume), on: node, text: text)]
  }
}

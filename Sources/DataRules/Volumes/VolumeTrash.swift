package import ClusterModel
import ClusterStore
import ManagerCore

/// What becomes of a directory that no record names any more.
enum DisposalResult: Equatable, Sendable {
  case trashed
  /// It is deleted, or never existed.
  case gone
  /// It is still on its node, where it is listed as unknown.
  case left(reason: String)
}

extension VolumeCopier {
  /// Moves the directory to its node's trash, or deletes it if the location says nothing of the trash.
  func dispose(of location: DataLocation, in view: StoreView) async -> DisposalResult {
    guard let node = try? operations(on: location.node, for: location.volume) else {
      return .left(reason: "it cannot be reached")
    }
    let hasTrash = view.node(location.node)?.description.featureLevel ?? .base >= .dataRecords
    do {
      return try await withDeadline(.seconds(30)) {
        guard let record = location.trashed else {
          try await node.deleteVolume(location.dataID)
          return .gone
        }
        if !hasTrash {
          let isThere = try await !node.listVolumes(location.dataID, withSizes: false).isEmpty
          return isThere ? .left(reason: "its version of Warren has no trash") : .gone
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

  /// As the record's `disposal` says.
  /// - Returns: false when that should be tried again.
  func dispose(of volume: ClusterVolume, in view: StoreView, now: Timestamp) async -> Bool {
    guard let location = volume.location(toTrash: volume.disposal == .trash, now: now),
      let node = view.node(location.node)
    else { return true }
    guard case .left = await dispose(of: location, in: view) else { return true }
    return isConnected(node.id) && node.description.featureLevel < .dataRecords
  }
}

extension ClusterVolume {
  /// Of its directory, for `VolumeCopier.dispose`. A path or a mount has only a note there, which needs no trash.
  package func location(toTrash: Bool, now: Timestamp) -> DataLocation? {
    var location = location
    if toTrash, !isPath, options.isEmpty { location?.trashed = VolumeCopy(self, deletedAt: now) }
    return location
  }
}

extension DataLocation {
  /// What has become of it, and the way back. Empty when it is gone.
  func findings(on result: DisposalResult) -> [Finding] {
    let text: String
    switch result {
    case .gone: return []
    case .trashed:
      text =
        "the earlier data of volume \(volume) is in the trash for up to 7 days; "
        + "to get it back: warren volume undelete \(dataID) --replace"
    case .left(let reason):
      text =
        "node \(node) still has the data of volume \(volume), because \(reason); "
        + "it is listed as unknown; to delete it: warren volume delete --now \(dataID)\(VolumeCopy.idSuffix)"
    }
    return [Finding(result == .trashed ? .kept : .dataLeft, ObjectName(.volume, volume), on: node, text: text)]
  }
}

extension VolumeUndeleter {
  /// Makes a directory from the trash a volume again.
  /// - Parameter name: nil for the name that it had. Under another one, an anonymous volume becomes a named one.
  /// - Returns: its record, and those whose data it replaces.
  static func undelete(
    _ copy: VolumeCopy, on node: NodeID, as name: String?, replaces: Bool, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws -> (volume: VolumeID, replaced: [ClusterVolume]) {
    var record = ClusterVolume(id: .random(), name: name ?? copy.name)
    if name == nil {
      record.labels = copy.labels
      record.origin = copy.origin
      record.owner = copy.owner.map {
        .init(serviceID: $0.serviceID, serviceName: $0.serviceName, slot: $0.slot, target: $0.target)
      }
    }
    try record.validate()
    try VolumeRecords.requireNoStackDeletion(of: record, in: transaction.view)
    let named = transaction.view.volume(named: record.name)
    let rivals = transaction.view.volumes.filter { other in
      guard let owner = record.owner, other.id != named?.id, other.owner?.isCurrent == true else { return false }
      return other.owner?.isSameMount(as: owner) == true && (owner.slot > 0 || other.nodeID == node)
    }
    for other in [named].compactMap(\.self) + rivals {
      try other.requireUnlocked()
      try other.requireOwnData(toBe: "given other data")
      guard other.hasData, !replaces, other.dataID != copy.dataID else { continue }
      throw WarrenError(
        .alreadyExists,
        "volume \(other.name) has other data now; nothing was changed; use --replace, which moves that to the trash, "
          + "or --name to get both")
    }
    if var named {
      named.disposal = nil
      named.owner = record.owner ?? named.owner
      record = named
    }
    record.usedAt = now
    try VolumeRecords.makeCurrent(record, data: copy.dataID, on: node, now: now, in: &transaction)
    for rival in rivals.compactMap({ transaction.view.volume($0.id) }) {
      try VolumeRecords.discard(rival, now: now, in: &transaction)
    }
    return (record.id, rivals + [named].compactMap(\.self).filter { $0.dataID != copy.dataID })
  }
}

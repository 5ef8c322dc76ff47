import ClusterModel
import Logging
import VolumeStorage

/// Makes the copies for rehearsals and rollbacks.
extension DataCopier {
  /// See `UpdateOperations.cloneData`.
  func clone(_ clones: [DataClone], maxFreeze: Duration, yielding: [String]) async throws {
    try await waitForAdoption()
    var originals: [String: OriginalData] = [:]
    for clone in clones {
      var data = CopiedData(clone.source)
      data.name = data.hostPath ?? data.name
      let original = try await locate(data)
      if clone.isOverlay, original.isDirectory {
        try await directories.makeOverlay(clone, of: original)
      } else {
        originals[clone.target.dataID] = original
      }
    }
    if originals.isEmpty { return }
    do { try await copy(originals, as: clones, maxFreeze: maxFreeze) } catch let error as WarrenError {
      // Delete nothing for a copy that would not fit even then.
      guard let lack = error.cause as? LackOfRoom, await size(of: yielding) >= lack.bytes else { throw error }
      try await purge(yielding)
      try await copy(originals, as: clones, maxFreeze: maxFreeze)
    }
    if isDiskLow { try await purge(yielding) }
  }

  private var isDiskLow: Bool { DiskSpace(of: directories.trash.root)?.isLow == true }

  private func copy(_ originals: [String: OriginalData], as clones: [DataClone], maxFreeze: Duration) async throws {
    // Clones stay on the disk and grow. So pass `isOfStandby`, which requires as much free space as for a standby.
    try await withCopy(of: originals, maxFreeze: maxFreeze, isOfStandby: true) { copy in
      for clone in clones {
        guard let path = copy.paths[clone.target.dataID] else { continue }
        try await RestoredData(directories: directories).makeVolume(clone, fromCopyAt: path)
      }
    }
    // Ignore a failure: the periodic cleanup removes leftover copies.
    try? await store.removeIdle(of: Set(originals.keys))
  }

  private func size(of copies: [String]) async -> Int64 {
    if copies.isEmpty { return 0 }
    let entries = await directories.trash.list(withSizes: true)
    return entries.filter { $0.isCopyOfUpdate && copies.contains($0.dataID) }.compactMap(\.sizeBytes).reduce(0, +)
  }

  /// Skips the data that a rollback has set aside, which may be the only copy of the latest writes.
  private func purge(_ copies: [String]) async throws {
    for id in copies {
      guard let copy = directories.trash.entry(id)?.volume, copy.isCopyOfUpdate else { continue }
      try await directories.trash.purge(id)
      logger.notice("volume.purged", metadata: ["volume": "\(copy.name)", "data": "\(id)", "reason": "a newer copy"])
    }
  }
}

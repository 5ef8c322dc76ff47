package import ClusterModel

/// Confirms uploads. A listing reads every snapshot of the repository, so one listing serves many uploads.
extension Restic {
  /// A snapshot that restic claims to have saved.
  package struct Upload: Sendable {
    /// Older versions of restic print only the start of the id.
    let idPrefix: String
    package let snapshot: BackupSnapshot
    package let sizeBytes: Int64
  }

  /// A snapshot that the repository lists.
  package struct Saved: Sendable {
    package var id: String
    package var sizeBytes: Int64
    /// If this snapshot is empty, the time of the last snapshot of the same data that was not empty.
    package var lastDataAt: Timestamp?
  }

  /// Checks that the repository lists each upload, and that none of them relies on a placeholder.
  /// - Returns: a result for each upload, in the same order.
  package func confirm(all uploads: [Upload]) async throws -> [Result<Saved, WarrenError>] {
    let listing = try await listing()
    let ids = uploads.map { upload in listing.readable.first { $0.hasPrefix(upload.idPrefix) } }
    let placeholders = Array(try await placeholderPacks(listing.marks).keys)
    let damagedIDs = try await snapshots(among: ids.compactMap(\.self), using: placeholders)
    return zip(uploads, ids).map { upload, id in
      guard let id else { return .failure(missingSnapshot) }
      if damagedIDs.contains(id) {
        let damage = RepositoryDamage("the new snapshot \(id.prefix(8)) needs data that the repository has lost")
        return .failure(damaged(damage))
      }
      let lastDataAt = listing.snapshots.lastData(before: upload.snapshot)
      return .success(Saved(id: id, sizeBytes: upload.sizeBytes, lastDataAt: lastDataAt))
    }
  }

  func confirm(_ upload: Upload) async throws -> Saved { try await confirm(all: [upload])[0].get() }

  var missingSnapshot: WarrenError {
    WarrenError(.dataLoss, "restic ended, but \(repository) has no new snapshot; run 'warren backup check'")
  }
}

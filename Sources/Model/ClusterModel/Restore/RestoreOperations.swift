/// What a manager asks of a node during a restore. Needs `FeatureLevel.safeguards`.
package protocol RestoreOperations: Sendable {
  /// Writes a snapshot beside the live data, and verifies it. It is on the disk when this returns.
  /// - Returns: the paths that a partial fetch could not read, relative to the snapshot's top entry.
  func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws -> [String]
  /// - Parameter id: the `dataID` that the path's snapshot was fetched with.
  /// - Returns: after `finish`, where the replaced files are, for people. Otherwise empty.
  func switchPath(_ id: String, _ step: PathSwitchStep) async throws -> String
}

/// `doneBytes` is an estimate.
package typealias FetchReport = @Sendable (_ doneBytes: Int64, _ totalBytes: Int64) async throws -> Void

package struct SnapshotFetch: Hashable, Sendable {
  /// The most unreadable files that a restore names for each snapshot. They are stored with its operation.
  package static let mostNamedFiles = 1000

  package var access: BackupAccess
  package var snapshot: BackupSnapshot
  /// The directory to make. With a `path`, the files are staged beside that path.
  package var volume: VolumeCopy
  /// The name that a snapshot of one file gets in a volume. Empty refuses such a snapshot.
  package var fileName = ""
  /// Fails if the path has content.
  package var requiresEmptyPath = false
  /// For a drill: it takes only spare room, and a directory gets the `fileName` too.
  package var isScratch = false
  /// Damage does not fail the fetch. Needs `FeatureLevel.resilience`.
  package var isPartial = false

  package init(_ snapshot: BackupSnapshot, from access: BackupAccess, into volume: VolumeCopy) {
    self.snapshot = snapshot
    self.access = access
    self.volume = volume
  }
}

/// `undo` and `finish` can be repeated, and continue after a crash.
package enum PathSwitchStep: UInt8, Sendable {
  /// Puts the staged files in place, and keeps the replaced ones.
  case install = 1
  /// Puts the replaced files back, if any, and deletes the staged ones.
  case undo
  /// Moves the replaced files to the trash.
  case finish
}

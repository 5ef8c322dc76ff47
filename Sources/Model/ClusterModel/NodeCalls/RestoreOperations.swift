/// The calls that a manager makes to a node during a restore. They need `FeatureLevel.safeguards`.
package protocol RestoreOperations: Sendable {
  /// Writes a snapshot beside the live data, and verifies it. The files are on disk when this returns.
  /// - Returns: the paths that a partial fetch could not read, relative to the snapshot's top entry.
  func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws -> [String]
  /// - Parameter id: the `dataID` that the path's snapshot was fetched with.
  /// - Returns: for `finish`, a text that tells the user where the replaced files are. Empty for the other steps.
  func switchPath(_ id: String, _ step: PathSwitchStep) async throws -> String
}

/// A progress callback. `doneBytes` is an estimate.
package typealias FetchReport = @Sendable (_ doneBytes: Int64, _ totalBytes: Int64) async throws -> Void

package struct SnapshotFetch: Hashable, Sendable {
  /// The maximum number of unreadable files that a restore lists in its operation, for each snapshot.
  package static let mostNamedFiles = 1000

  package var access: BackupAccess
  package var snapshot: BackupSnapshot
  /// The directory to create. If it has a `path`, the files are staged beside that path.
  package var volume: VolumeCopy
  /// The name that a single-file snapshot gets in the volume. If this is empty, such a snapshot is refused.
  package var fileName = ""
  /// Whether the fetch fails if the target path already has content.
  package var requiresEmptyPath = false
  /// Whether the fetch is for a drill. Such a fetch uses only spare disk space, and applies `fileName` to a snapshot of
  /// a directory too.
  package var isScratch = false
  /// Whether the fetch skips unreadable data instead of failing. Needs `FeatureLevel.resilience`.
  package var isPartial = false
  /// Whether the snapshot's id names a directory in the node's trash. The fetched files may be hard links into that
  /// directory, so the caller must delete the directory once the files are in use. Needs `FeatureLevel.operability`.
  package var isInTrash = false

  package init(_ snapshot: BackupSnapshot, from access: BackupAccess, into volume: VolumeCopy) {
    self.snapshot = snapshot
    self.access = access
    self.volume = volume
  }
}

/// A step in replacing a path's files with restored ones. `undo` and `finish` are idempotent, and resume after a crash.
package enum PathSwitchStep: UInt8, Sendable {
  /// Puts the staged files in place, and keeps the replaced ones.
  case install = 1
  /// Puts the replaced files back, if any, and deletes the staged ones.
  case undo
  /// Moves the replaced files to the trash.
  case finish
}

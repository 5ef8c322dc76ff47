/// The calls that a manager makes to a node during a restore.
package protocol RestoreOperations: Sendable {
  /// Downloads a backup snapshot next to the live data and verifies it. The files are on disk when this returns.
  /// - Returns: with `isPartial`, the paths that could not be read, relative to the snapshot's top-level entry.
  func fetchSnapshot(_ fetch: SnapshotFetch, report: @escaping FetchReport) async throws -> [String]
  /// - Parameter id: the `dataID` that the path's snapshot was fetched with.
  /// - Returns: for `finish`, a text that tells the user where the replaced files are. Empty for the other steps.
  func switchPath(_ id: String, _ step: PathSwitchStep) async throws -> String
}

/// A progress callback. `doneBytes` is an estimate.
package typealias FetchReport = @Sendable (_ doneBytes: Int64, _ totalBytes: Int64) async throws -> Void

package struct SnapshotFetch: Hashable, Sendable {
  package enum Source: Hashable, Sendable {
    case backup(BackupSnapshot, BackupAccess)
    /// The directory with this id in the node's trash. The restored files may be hard links into it, so the caller must
    /// delete that directory once they are in use.
    case trash(String)

    package var id: String {
      switch self {
      case .backup(let snapshot, _): snapshot.id
      case .trash(let id): id
      }
    }

    /// The name of the file or directory that is fetched.
    package var top: String { if case .backup(let snapshot, _) = self { snapshot.top } else { "data" } }
  }

  /// The maximum number of unreadable files that a restore reports for each snapshot.
  package static let mostNamedFiles = 1000

  package var source: Source
  /// The directory to create. If it has a `path`, the files are staged beside that path.
  package var volume: VolumeCopy
  /// The file name to use in the volume if the snapshot is of a single file. If empty, such a snapshot is refused.
  package var fileName = ""
  /// Whether the fetch fails if the target path already has content.
  package var requiresEmptyPath = false
  /// Whether the fetch is for a restore drill. If so, it leaves extra disk space free, and a snapshot of a directory is
  /// also stored under `fileName`, as a subdirectory of the volume.
  package var isScratch = false
  /// Whether the fetch skips unreadable data instead of failing.
  package var isPartial = false

  package init(_ source: Source, into volume: VolumeCopy) {
    self.source = source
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

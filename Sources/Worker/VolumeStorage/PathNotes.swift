import ClusterModel
import Foundation
import Synchronization

/// The `ID.path` files, which hold a `StoredRecord` for each path that the node has mounted. All calls block.
struct PathNotes: Sendable {
  private static let suffix = ".path"
  /// Serialises updates, because several tasks may mount one path at once.
  private static let updates = Mutex(())

  let directories: VolumeDirectories

  func file(_ id: String) throws(WarrenError) -> String {
    directories.notesRoot + String(try directories.path(id).dropFirst(directories.root.count)) + Self.suffix
  }

  /// Whether the note exists, even if it is damaged.
  func contains(_ id: String) -> Bool { (try? file(id)).map { access($0, F_OK) == 0 } ?? false }
  func read(_ id: String) -> StoredRecord? { (try? file(id)).flatMap(StoredRecord.read) }

  /// Every readable note, by the id of its data.
  func all() -> [String: StoredRecord] {
    VolumeDirectories.ids(in: directories.notesRoot, suffix: Self.suffix).reduce(into: [:]) { $0[$1] = read($1) }
  }

  func update(_ id: String, _ change: (StoredRecord?) -> StoredRecord) throws {
    try Self.updates.withLock { _ in
      let old = read(id)
      let new = change(old)
      guard new != old else { return }
      try createDirectories(directories.notesRoot, mode: 0o700)
      try new.write(to: file(id))
    }
  }
}

import Foundation

/// A file that exists while restic may hold an exclusive lock on a repository. It contains the lock's host name.
///
/// A file left from an earlier boot proves that the lock's owner is dead, so the lock can be removed without the usual
/// 30-minute wait. No file is written for a shared lock: such a lock blocks no backup, and the file could be copied
/// into a disk image while a backup runs.
enum ExclusiveLockNote {
  private static let commands: Set = ["prune", "forget", "rebuild-index", "repair", "tag", "check"]

  /// Returns a path for a new note, or nil if the command takes no exclusive lock.
  static func path(for arguments: [String], of restic: Restic) -> String? {
    guard commands.contains(arguments.first ?? ""), !arguments.contains("--no-lock") else { return nil }
    return directory(of: restic).map { "\($0)/\(UUID())" }
  }

  /// Returns the host name in each note from an earlier boot, keyed by the note's path.
  static func ofEarlierBoots(of restic: Restic) -> [String: String] {
    guard let directory = directory(of: restic) else { return [:] }
    var names: [String: String] = [:]
    for file in (try? FileManager.default.contentsOfDirectory(atPath: directory)) ?? [] {
      let path = "\(directory)/\(file)"
      guard let name = try? String(contentsOfFile: path, encoding: .utf8), !name.isEmpty else { continue }
      if !LockOwner.isOfThisBoot(name) { names[path] = name }
    }
    return names
  }

  private static func directory(of restic: Restic) -> String? {
    restic.cacheDirectory.map { "\($0)/lock-owners/\(PackFile.id(of: Array(restic.repository.utf8)).prefix(16))" }
  }
}

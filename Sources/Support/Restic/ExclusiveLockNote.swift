import Foundation

/// A file that exists while restic may hold an exclusive lock on a repository, and has the host name in that lock.
///
/// A note that has outlived a boot shows that the lock's owner is dead, so the lock need not age for 30 minutes.
/// Shared locks get no note: they stop no backup, and a disk image is often taken while a backup runs.
enum ExclusiveLockNote {
  private static let commands: Set = ["prune", "forget", "rebuild-index", "repair", "tag", "check"]

  /// Nil unless the command takes an exclusive lock.
  static func path(for arguments: [String], of restic: Restic) -> String? {
    guard commands.contains(arguments.first ?? ""), !arguments.contains("--no-lock") else { return nil }
    return directory(of: restic).map { "\($0)/\(UUID())" }
  }

  /// The host names that earlier boots have left, by the path of their notes.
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

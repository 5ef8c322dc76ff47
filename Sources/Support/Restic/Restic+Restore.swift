package import ClusterModel
import Foundation

/// Restores take no lock, because they must work from a repository that is full, read-only or locked by a lost machine.
/// If a prune removes data meanwhile, the command fails.
extension Restic {
  /// Whether restic can restore sparse files (0.15 and later). Older versions fill the holes with zeros.
  package func restoresHoles() async throws -> Bool {
    let help = try await output(of: ["help", "restore"], timeout: Self.shortTimeout)
    return String(decoding: help, as: UTF8.self).contains("--sparse")
  }

  /// Restores the snapshot into `directory/TOP`, where `TOP` is `snapshot.top`, and verifies the files.
  /// - Parameter isPartial: whether to continue after damage. The unreadable parts of a file are then zeros.
  /// - Returns: the sorted paths that could not be read, relative to `TOP`.
  package func restore(_ snapshot: BackupSnapshot, into directory: String, isPartial: Bool) async throws -> [String] {
    var exit = try await restore(snapshot.id, into: directory)
    if exit.status == 0 { return [] }
    let error = exit.messages.error(status: exit.status, of: self)
    guard isPartial else { throw error }
    var leftOut: Set<String> = []
    if exit.messages.damage.concernsIndex || !exit.messages.hasFinishedRestore {
      let marks = try await listing().marks
      // Accept the loss only if a repair has marked this snapshot as damaged. If none has, a repair may still recover
      // the missing index entries.
      if marks.time(of: snapshot.id) == nil { throw error }
      if !exit.messages.hasFinishedRestore {
        (exit, leftOut) = try await restore(snapshot.id, into: directory, without: lostBlobs(knownFrom: marks))
      }
    }
    let top = "/\(snapshot.top)"
    let unrestored = exit.messages.unrestoredFiles.union(leftOut)
    var status = stat()
    guard exit.status == 0 || exit.messages.hasFinishedRestore, lstat(directory + top, &status) == 0,
      !unrestored.contains(top) || status.st_mode & S_IFMT == S_IFREG
    else {
      throw WarrenError(
        .failedPrecondition,
        "nothing of snapshot \(snapshot.shortID) can be read; choose an earlier one with --at "
          + "(see: warren backup snapshots), or restore the other data by name with --alone")
    }
    return unrestored.map { String($0.trimmingPrefix("\(top)/")) }.sorted()
  }

  /// - Returns: restic's status and messages, if it succeeded or reported only damage. Other failures are thrown.
  func restore(_ id: String, into directory: String, excluding patterns: [String] = []) async throws -> Exit {
    let options = (try await restoresHoles() ? ["--sparse"] : []) + patterns.map { "--exclude=\($0)" }
    let arguments = ["restore", "--no-lock", "--verify", "--target", directory] + options + ["--", id]
    let exit = try await runUnlocked(arguments, timeout: Self.longTimeout)
    let error = exit.messages.error(status: exit.status, of: self)
    guard exit.status == 0 || error.code == .dataLoss else { throw error }
    return exit
  }

  /// Streams the content of a snapshot that consists of one file.
  package func dump(_ snapshot: BackupSnapshot, to write: @escaping ArchiveWriter) async throws {
    try await run(["dump", "--no-lock", "--", snapshot.id, "/\(snapshot.top)"], output: write)
  }

  /// Returns the total size of the snapshot's files in bytes.
  package func size(of snapshot: BackupSnapshot) async throws -> Int64 {
    let json = try await output(of: ["stats", "--no-lock", "--json", "--", snapshot.id], timeout: .seconds(3600))
    let stats: Statistics = try decode(json)
    return stats.totalSize
  }

  private struct Statistics: Decodable {
    enum CodingKeys: String, CodingKey { case totalSize = "total_size" }

    var totalSize: Int64
  }
}

import ChildProcess
import ClusterModel
import Foundation

/// Restores what is left of a snapshot that has lost blobs. Plain `restic restore` would restore no file at all.
extension Restic {
  /// - Parameter lost: the plaintext length of each lost blob, by its id.
  /// - Returns: restic's exit status and messages, and the paths of the files that were not restored.
  func restore(
    _ id: String, into directory: String, without lost: [String: UInt32]
  ) async throws -> (exit: Exit, leftOut: Set<String>) {
    if let exit = try await restoreFromPrivateCopy(id, into: directory, without: lost) { return (exit, []) }
    let paths = try await files(in: id, needing: Array(lost.keys))
    let patterns = paths.map { $0.replacing(#/[\\*?\[]/#) { "\\\($0.0)" } }
    return (try await restore(id, into: directory, excluding: patterns), paths)
  }

  /// Copies the snapshot into a temporary repository, and restores from there. That repository starts with a
  /// placeholder for each lost blob, so `restic copy` does not try to read the lost blobs. The restore then fails only
  /// on the placeholders, and recovers the rest of each file.
  /// - Returns: nil if the snapshot cannot be copied, for example because a directory listing is lost too.
  private func restoreFromPrivateCopy(
    _ id: String, into directory: String, without lost: [String: UInt32]
  ) async throws -> Exit? {
    // The copy is as large as the snapshot, so keep it beside the restored files, where it is cleaned up with them.
    let path = "\(directory)/repository-\(UUID())"
    let local = Restic(BackupAccess(repository: path, password: access.password), part)
    var source = self
    source.copyTarget = local.repository
    var exit: Exit?
    var failure: (any Error)?
    do {
      try await local.run(["init"])
      let files = RepositoryFiles(restic: local)
      for pack in try await PackFile.placeholders(for: lost, key: local.masterKey()) { try await files.write(pack) }
      try await local.rebuildIndex()
      try await source.run(["copy", "--no-lock", "--", id])
      exit = try await local.restore("latest", into: directory)
    } catch {
      if (error as? WarrenError)?.code != .dataLoss { failure = error }
    }
    // The removal runs in an unstructured task, so that it also happens after a cancellation.
    _ = try await Task { try await ChildCommand("rm", ["-rf", path]).text(timeout: Self.longTimeout, limit: 4096) }
      .value
    if let failure { throw failure }
    return exit
  }

  private func files(in id: String, needing blobs: [String]) async throws -> Set<String> {
    var paths: Set<String> = []
    for start in stride(from: 0, to: blobs.count, by: Self.mostArguments) {
      let chosen = blobs[start...].prefix(Self.mostArguments)
      let json = try await output(of: ["find", "--no-lock", "--json", "--snapshot=\(id)", "--blob"] + chosen)
      // restic prints a note about each lost directory in the middle of the JSON.
      for match in String(decoding: json, as: UTF8.self).matches(of: /"path":("(?:[^"\\]|\\.)*")/) {
        paths.insert(try decode(Array(match.1.utf8)))
      }
    }
    return paths
  }
}

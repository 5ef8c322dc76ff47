import ClusterModel

/// The directories of a repository.
enum RepositoryFileKind: String {
  case pack = "data"
  case snapshot = "snapshots"
  case index

  func path(of id: String) -> String { self == .pack ? "data/\(id.prefix(2))/\(id)" : "\(rawValue)/\(id)" }
}

/// A pack that is missing, or that fails restic's checks.
struct DamagedPack: Sendable {
  let id: String
  /// The SHA-256 of the contents that were examined. Nil if the pack is missing.
  var digest: String?
  var intact: [Blob] = []
  var lost: [Blob] = []
}

/// The operations that a repair performs on single files of a repository. IDs have 64 hexadecimal digits.
protocol RepositoryEditor: Sendable {
  /// A dry run: throws if a repair of this repository would fail, and changes nothing.
  func tryOut() async throws
  /// Throws if the repository does not allow deletions, or this editor cannot delete these packs.
  func requireDeletion(of packs: [String]) async throws
  func readPack(_ id: String) async throws -> [UInt8]
  /// Whether two separate reads both find the file damaged.
  func isCorrupt(_ kind: RepositoryFileKind, _ id: String) async throws -> Bool
  /// Copies the intact blobs of the damaged packs into new packs.
  /// - Returns: for each new pack's id, the ids of its blobs that are not yet in the index.
  func salvage(_ packs: [DamagedPack]) async throws -> [String: Set<String>]
  func delete(_ kind: RepositoryFileKind, _ id: String) async throws
}

extension RepositoryEditor {
  /// Reads a pack again, and throws if its contents have changed since `pack.digest` was computed.
  func contents(of pack: DamagedPack, in restic: Restic) async throws -> [UInt8] {
    let contents = try await readPack(pack.id)
    guard PackFile.id(of: contents) == pack.digest else { throw restic.unstable("pack \(pack.id.prefix(8))") }
    return contents
  }
}

extension Restic {
  var editor: any RepositoryEditor {
    repository.hasPrefix("s3:") ? BucketEditor(restic: uncached) : RepositoryFiles(restic: uncached)
  }

  /// Returns why `backup repair` would fail here, or nil if it would work.
  package func obstacleToRepairs() async -> String? {
    do { try await editor.tryOut() } catch { return "\(error)" }
    return nil
  }

  func unstable(_ file: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "\(file) of \(repository) does not read the same way twice, so it was left as it is; "
        + "check the connection and the server's disk, and repair again")
  }

  func cannotDelete(_ file: String, because reason: String) -> WarrenError {
    WarrenError(
      .failedPrecondition, "cannot delete \(repository)/\(file) (\(reason)); delete that file, and repair again")
  }
}

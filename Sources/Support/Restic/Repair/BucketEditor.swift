import ClusterModel
import Foundation
import Synchronization

/// Edits an S3 repository using only restic commands, so that any bucket that supports backups also supports repairs.
struct BucketEditor: RepositoryEditor {
  /// The first restic version in which `repair packs` can salvage a truncated pack.
  private static let oldestVersion = "0.17"

  let restic: Restic

  func tryOut() async throws {
    guard let version = await Restic.outdatedVersion(needing: Self.oldestVersion) else { return }
    throw WarrenError(
      .failedPrecondition,
      "restic \(version) on \(Restic.hostName) cannot replace a damaged pack on S3; on each manager, "
        + Restic.upgradeAdvice(to: Self.oldestVersion))
  }

  func requireDeletion(of packs: [String]) async throws {
    if !packs.isEmpty { try await tryOut() }
  }

  func readPack(_ id: String) async throws -> [UInt8] { try await restic.output(of: ["cat", "pack", "--no-lock", id]) }

  func isCorrupt(_ kind: RepositoryFileKind, _ id: String) async throws -> Bool {
    for _ in 1...2 {
      do {
        try await restic.run(["cat", kind == .snapshot ? "snapshot" : "index", "--no-lock", id])
        return false
      } catch let error as WarrenError where error.code == .dataLoss {}
    }
    return true
  }

  /// Runs `restic repair packs`. That command deletes a pack even if its download failed, so this method keeps a local
  /// copy of each pack until the pack's intact blobs are in the index again.
  func salvage(_ packs: [DamagedPack]) async throws -> [String: Set<String>] {
    if packs.isEmpty { return [:] }
    let directory = "\(restic.cacheDirectory ?? NSTemporaryDirectory())/damaged-packs-\(UUID())"
    try FileManager.default.createDirectory(atPath: directory, withIntermediateDirectories: true)
    var keepsCopies = false
    defer { if !keepsCopies { try? FileManager.default.removeItem(atPath: directory) } }
    for pack in packs where !pack.intact.isEmpty {
      let copy = Data(try await contents(of: pack, in: restic))
      let file = URL(filePath: "\(directory)/\(RepositoryFileKind.pack.path(of: pack.id))")
      try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
      try copy.write(to: file, options: .atomic)
    }
    keepsCopies = true
    let arguments = ["repair", "packs"] + packs.map(\.id)
    let exit = try await restic.runUnlocked(arguments, in: directory, timeout: Restic.longTimeout)
    let dropped = try await unlisted(Set(packs.flatMap(\.intact).map(\.id)))
    guard dropped.isEmpty else {
      throw WarrenError(
        .failedPrecondition,
        "restic has deleted damaged packs without saving \(counted(dropped.count, "readable blob")); "
          + "upload \(directory)/data of \(Restic.hostName) to \(restic.repository)/data, and repair again")
    }
    keepsCopies = false
    if exit.status != 0 { throw exit.messages.error(status: exit.status, of: restic) }
    return [:]
  }

  /// Ensures that a damaged file is gone. `salvage` has already deleted the packs, and rebuilding the index deletes an
  /// unreadable index file. restic cannot delete an unreadable snapshot file, so that case throws.
  func delete(_ kind: RepositoryFileKind, _ id: String) async throws {
    if kind == .index { try await restic.rebuildIndex() }
    guard try await restic.ids(of: kind == .pack ? "packs" : kind.rawValue).contains(id) else { return }
    throw restic.cannotDelete(kind.path(of: id), because: "it is damaged, and restic does not remove it")
  }

  /// Returns the given blobs that the index does not list.
  private func unlisted(_ blobs: Set<String>) async throws -> Set<String> {
    let state = Collected((lines: LineSplitter(), rest: blobs))
    try await restic.run(["list", "blobs", "--no-lock"]) { piece in
      state.value.withLock { state in
        for line in state.lines.add(piece) { state.rest.remove(String(line.suffix(64))) }
      }
    }
    return state.value.withLock { $0.rest }
  }
}

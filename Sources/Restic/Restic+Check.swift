import ChildProcess
import ClusterModel

/// Finding and removing damage. An error about damage has a `RepositoryDamage` as its cause.
extension Restic {
  /// One of the groups into which restic divides the packs by their ids.
  package struct Subset: Equatable, Sendable {
    package static let all = Subset(1, of: 1)
    package static let mostParts = 256

    package let number: Int
    package let parts: Int

    package init(_ number: Int, of parts: Int) {
      self.number = number
      self.parts = parts
    }
  }

  /// Checks the structure. It takes an exclusive lock only to confirm damage, which a prune can feign.
  /// - Parameter subset: the packs to read too.
  package func check(reading subset: Subset?) async throws {
    let arguments = ["check"] + (subset.map { ["--read-data-subset=\($0.number)/\($0.parts)"] } ?? [])
    do { try await run(arguments + ["--no-lock"]) } catch let error as WarrenError where error.code == .dataLoss {
      try await run(arguments)
    }
  }

  /// A backup trusts the index, and uploads nothing that it names. So it is whole only if all those packs exist.
  package func requireIndexedPacks() async throws {
    let arguments = ["check", "--no-lock", "--with-cache"]
    var exit = try await runUnlocked(arguments, timeout: Self.longTimeout)
    // A prune may have been under way.
    if exit.messages.damage.hasMissingPacks { exit = try await runUnlocked(arguments, timeout: Self.longTimeout) }
    if exit.status == 0 { return }
    let error = exit.messages.error(status: exit.status, repository: repository)
    // Damage to earlier snapshots does not affect the new one.
    if error.code != .dataLoss || exit.messages.damage.hasMissingPacks { throw error }
  }

  /// Removes the damaged files, and from the index all that the repository lacks. A backup can then save it again.
  package func drop(_ damage: RepositoryDamage) async throws {
    // Newer versions call it "repair index", and still accept this name.
    try await run(["rebuild-index"])
    for id in try await snapshotIDs() where damage.corruptSnapshots.contains(where: id.hasPrefix) {
      try await delete(.snapshot, id)
    }
    if damage.corruptPacks.isEmpty { return }
    let help = try await output(of: ["help", "repair"], timeout: Self.shortTimeout)
    if String(decoding: help, as: UTF8.self).contains(#/\n +packs /#) {
      // It saves the intact parts of each pack, and leaves a copy of it in the working directory.
      for id in damage.corruptPacks {
        let files = PrivateDirectory(for: "restic")
        defer { files.remove() }
        _ = try files.write([], as: "keep")
        let exit = try await runUnlocked(["repair", "packs", id], in: files.path, timeout: Self.longTimeout)
        if exit.status != 0 { try await delete(.pack, id) }
      }
    } else {
      for id in damage.corruptPacks { try await delete(.pack, id) }
    }
    try await run(["rebuild-index"])
  }

  /// The snapshots that need data which the index lacks.
  package func brokenSnapshots() async throws -> [String] {
    var uncached = self
    uncached.cacheDirectory = nil
    return try await uncached.broken(among: snapshotIDs()[...])
  }

  private func broken(among ids: ArraySlice<String>) async throws -> [String] {
    if ids.isEmpty { return [] }
    if ids.count <= 1000 {
      do {
        try await run(["stats", "--no-lock", "--mode=raw-data"] + ids)
        return []
      } catch let error as WarrenError where error.code == .dataLoss {
        if ids.count == 1 { return Array(ids) }
      }
    }
    let half = ids.count / 2
    return try await broken(among: ids.prefix(half)) + broken(among: ids.dropFirst(half))
  }
}

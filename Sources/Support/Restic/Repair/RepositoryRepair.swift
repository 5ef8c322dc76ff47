package import ClusterModel
import Foundation

/// The repair of one repository. Its rules are in docs/design/backup-repair.md:
///
/// 1. `init` reads all data, and changes nothing.
/// 2. `dropDamage` takes the unreadable blobs out of the index. A damaged pack is deleted only after its other blobs
///    are in a new pack that has been read back and is in the index.
/// 3. The caller backs up the live data, which stores again what that data still has of the dropped blobs.
/// 4. `markRemainingDamage` marks the snapshots that stay damaged. No snapshot that can be read is removed.
package struct RepositoryRepair: Sendable {
  private struct DamagedPack {
    let id: String
    /// The SHA-256 of the contents that were examined. Nil if the pack is missing.
    var digest: String?
    var intact: [Blob] = []
    var lost: [Blob] = []
  }

  private let restic: Restic
  private let files: RepositoryFiles
  private let key: MasterKey
  private var packs: [DamagedPack] = []
  private var corruptIndexFiles: [String] = []
  private var corruptSnapshotFiles: [String] = []
  /// The readable blobs of every damaged pack are safe, so the index may be rebuilt.
  private var hasSalvaged = false
  /// The error of the `restic check` that found the damage.
  package let finding: WarrenError
  package let listing: Restic.Listing
  /// For people, with advice. Unless it is nil, the snapshot files that cannot be read stay, and with them their data.
  package var reasonToKeepSnapshotFiles: String?

  /// Nil if restic finds no damage.
  package init?(_ repository: Restic) async throws {
    let restic = repository.uncached
    guard let (finding, damage) = try await restic.findDamage(reading: .all) else { return nil }
    self.restic = restic
    self.finding = finding
    files = RepositoryFiles(restic: restic)
    key = try await restic.masterKey()
    listing = try await restic.listing()
    corruptSnapshotFiles = try await corrupt(.snapshot, among: listing.unreadable)
    if damage.hasUnreadableIndex {
      corruptIndexFiles = try await corrupt(.index, among: restic.ids(of: "index"))
      if corruptIndexFiles.isEmpty { throw unstable("an index file") }
    } else {
      packs = try await examinePacks(namedIn: damage)
    }
  }

  /// For people: the snapshot files that stay although they cannot be read, and why.
  package var keptSnapshotFiles: String? {
    guard let reason = reasonToKeepSnapshotFiles, !corruptSnapshotFiles.isEmpty else { return nil }
    let names = corruptSnapshotFiles.prefix(5).map { "snapshots/\($0)" }.joined(separator: ", ")
    return "\(names) of \(restic.repository), which cannot be read, because \(reason)"
  }

  /// A description of each change that `dropDamage` would make.
  package var changes: [String] {
    let indexes = corruptIndexFiles.map {
      "replace index file \($0.prefix(8)), which cannot be read; the packs can be examined only after that"
    }
    let dropped = corruptSnapshotFiles.map {
      "drop the file of snapshot \($0.prefix(8)), which cannot be read; "
        + "'restic recover' finds its data until the next prune"
    }
    let pieces = packs.map { pack in
      let size = ByteCount.text(pack.lost.reduce(0) { $0 + Int64($1.plaintextLength) })
      return "drop \(counted(pack.lost.count, "unreadable blob")) (\(size)) of \(pack.digest == nil ? "missing " : "")"
        + "pack \(pack.id.prefix(8)), and keep \(counted(pack.intact.count, "readable blob"))"
    }
    let all = indexes + (keptSnapshotFiles.map { ["keep \($0)"] } ?? dropped) + pieces
    return all.isEmpty ? ["rebuild the index, which lacks data that snapshots need"] : all
  }

  /// Whatever its outcome, `markRemainingDamage` has to follow.
  package mutating func dropDamage() async throws {
    try await files.requireDeletions()
    for id in corruptSnapshotFiles where reasonToKeepSnapshotFiles == nil { try await files.delete(.snapshot, id) }
    for id in corruptIndexFiles { try await files.delete(.index, id) }
    if corruptIndexFiles.isEmpty { return try await replaceDamagedPacks() }
    // First the packs that the other index files list, and then those that the rebuilt index has added.
    for _ in 1...2 {
      hasSalvaged = false
      packs = try await examinePacks(namedIn: restic.findDamage(reading: .all)?.damage ?? RepositoryDamage())
      try await replaceDamagedPacks()
    }
  }

  /// Gives each blob that is still lost a placeholder, and replaces the earlier marks.
  /// - Returns: the ids of the damaged snapshots.
  package func markRemainingDamage() async throws -> [String] {
    guard hasSalvaged else { return [] }
    // An earlier step may have failed between a deletion and this.
    try await restic.rebuildIndex()
    let listing = try await restic.listing()
    let kept = try await restic.existingPlaceholderPacks(of: listing.marks)
    let damaged = try await restic.damagedSnapshots(among: listing.readable, placeholderPacks: kept)
    if !damaged.isEmpty {
      let known = try await restic.lostLengths(in: listing.marks)
      let missing = try await restic.findDamage(reading: nil)?.damage.unindexedBlobs ?? []
      // The length is unknown if another program has dropped the blob.
      let lengths = Dictionary(uniqueKeysWithValues: missing.map { ($0, max(known[$0] ?? 1, 1)) })
      let placeholders = try PackFile.placeholders(for: lengths, key: key)
      let tags = DamageMarks.tags(damaged: damaged, placeholderPacks: kept + placeholders.map(\.id))
      try await restic.saveMarks(tags, lostLengths: lengths)
      for pack in placeholders { try await files.write(pack) }
      if !placeholders.isEmpty { try await restic.rebuildIndex() }
    }
    try await restic.forget(listing.marks.records)
    return damaged
  }

  private mutating func replaceDamagedPacks() async throws {
    // Both before the index is rebuilt, which forgets all blobs of a pack that is missing or cut short.
    let lost = Dictionary(packs.flatMap(\.lost).map { ($0.id, $0.plaintextLength) }) { first, _ in first }
    if !lost.isEmpty { try await restic.saveMarks(DamageMarks.tags(), lostLengths: lost) }
    let salvaged = try await salvage()
    hasSalvaged = true
    try await restic.rebuildIndex()
    guard try await restic.index(of: Set(salvaged.keys)).mapValues({ Set($0.map(\.id)) }) == salvaged else {
      throw WarrenError(
        .failedPrecondition,
        "restic has not indexed the blobs that were saved from damaged packs of \(restic.repository); "
          + "no pack was deleted; stop other programs that use the repository, and repair again")
    }
    let present = packs.filter { $0.digest != nil }
    for pack in present { try await files.delete(.pack, pack.id) }
    if !present.isEmpty { try await restic.rebuildIndex() }
  }

  /// Writes the intact blobs of each damaged pack to a new one.
  /// - Returns: the ids of the blobs, by the id of their new pack.
  private func salvage() async throws -> [String: Set<String>] {
    var salvaged: [String: Set<String>] = [:]
    for pack in packs where !pack.intact.isEmpty {
      let contents = try await files.read(.pack, pack.id)
      guard PackFile.id(of: contents) == pack.digest else { throw unstable("pack \(pack.id.prefix(8))") }
      let copy = try PackFile(pack.intact.map { ($0, $0.bytes(in: contents)) }, key: key)
      try await files.write(copy)
      salvaged[copy.id] = Set(pack.intact.map(\.id))
    }
    return salvaged
  }

  private func examinePacks(namedIn damage: RepositoryDamage) async throws -> [DamagedPack] {
    var named = damage.corruptPacks.union(damage.missingPacks)
    if !damage.unreadablePacks.isEmpty {
      named.formUnion(try await restic.ids(of: "packs").filter { damage.unreadablePacks.contains(where: $0.hasPrefix) })
    }
    let index = try await restic.index(of: named)
    var packs: [DamagedPack] = []
    for id in named.sorted() {
      guard let blobs = index[id] else { throw unstable("the index") }
      let isMissing = damage.missingPacks.contains(id)
      packs.append(isMissing ? DamagedPack(id: id, lost: blobs) : try await examine(id, blobs))
    }
    return packs
  }

  /// Sorts a pack's blobs into intact and lost ones.
  private func examine(_ id: String, _ blobs: [Blob]) async throws -> DamagedPack {
    let contents = try await readTwice(.pack, id)
    var pack = DamagedPack(id: id, digest: PackFile.id(of: contents))
    for blob in blobs {
      if try key.authenticates(blob.bytes(in: contents)) { pack.intact.append(blob) } else { pack.lost.append(blob) }
    }
    // restic has read something else, as when its download broke off.
    if pack.digest == id, pack.lost.isEmpty { throw unstable("pack \(id.prefix(8))") }
    return pack
  }

  /// The files whose contents do not match their names.
  private func corrupt(_ kind: RepositoryFiles.Kind, among ids: [String]) async throws -> [String] {
    var found: [String] = []
    for id in ids where PackFile.id(of: try await readTwice(kind, id)) != id { found.append(id) }
    return found
  }

  /// One reading could be wrong while the file is whole.
  private func readTwice(_ kind: RepositoryFiles.Kind, _ id: String) async throws -> [UInt8] {
    let contents = try await files.read(kind, id)
    guard try await files.read(kind, id) == contents else { throw unstable("file \(id.prefix(8))") }
    return contents
  }

  private func unstable(_ file: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "\(file) of \(restic.repository) does not read the same way twice, so it was left as it is; "
        + "check the connection and the server's disk, and repair again")
  }
}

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
  private var damage: RepositoryDamage
  private var packs: [DamagedPack] = []
  /// The readable blobs of every damaged pack are safe, so the index may be rebuilt.
  private var hasSalvaged = false
  /// The ids of the snapshot files that cannot be read.
  private var unreadableSnapshots: [String] = []
  /// False leaves those files, and restic then prunes nothing.
  package var mayDropSnapshotFiles = true
  /// What restic has reported, as an error for people.
  package let finding: WarrenError

  /// Nil if restic finds no damage.
  package init?(_ repository: Restic) async throws {
    let restic = repository.uncached
    guard let (finding, damage) = try await restic.findDamage(reading: .all) else { return nil }
    self.restic = restic
    self.finding = finding
    self.damage = damage
    files = RepositoryFiles(restic: restic)
    key = try await restic.masterKey()
    for id in try await restic.listing().unreadable {
      if PackFile.id(of: try await readTwice(.snapshot, id)) != id { unreadableSnapshots.append(id) }
    }
    try await examinePacks()
  }

  package var keepsUnreadableSnapshots: Bool { !mayDropSnapshotFiles && !unreadableSnapshots.isEmpty }

  /// For people: what `dropDamage` would do.
  package var changes: [String] {
    let index = damage.hasUnreadableIndex ? "rebuild the index, which is damaged, and then read all data" : nil
    let snapshots = unreadableSnapshots.map {
      let file = "the file of snapshot \($0.prefix(8)), which cannot be read"
      return mayDropSnapshotFiles
        ? "drop \(file); 'restic recover' finds its data until the next prune"
        : "keep \(file), because data is not restored yet"
    }
    let pieces = packs.map { pack in
      let size = ByteCount.text(pack.lost.reduce(0) { $0 + Int64($1.plaintextLength) })
      return "drop \(counted(pack.lost.count, "unreadable blob")) (\(size)) of \(pack.digest == nil ? "missing " : "")"
        + "pack \(pack.id.prefix(8)), and keep \(counted(pack.intact.count, "readable blob"))"
    }
    let all = [index].compactMap(\.self) + snapshots + pieces
    return all.isEmpty ? ["rebuild the index, which lacks data that snapshots need"] : all
  }

  /// Whatever its outcome, `markRemainingDamage` has to follow.
  package mutating func dropDamage() async throws {
    if damage.hasUnreadableIndex {
      // restic reads no packs while it cannot read the index.
      try await restic.rebuildIndex()
      damage = try await restic.findDamage(reading: .all)?.damage ?? RepositoryDamage()
      try await examinePacks()
    }
    // Before the index is rebuilt, which forgets the blobs of a pack that is cut short.
    var salvaged: [String: Set<String>] = [:]
    for pack in packs where !pack.intact.isEmpty {
      let contents = try await files.read(.pack, pack.id)
      guard PackFile.id(of: contents) == pack.digest else { throw unstable(pack.id) }
      let copy = try PackFile(pack.intact.map { ($0, $0.bytes(in: contents)) }, key: key)
      try await files.write(copy)
      salvaged[copy.id] = Set(pack.intact.map(\.id))
    }
    hasSalvaged = true
    try await restic.rebuildIndex()
    guard try await restic.index(of: Set(salvaged.keys)).mapValues({ Set($0.map(\.id)) }) == salvaged else {
      throw WarrenError(
        .failedPrecondition,
        "restic has not indexed the blobs that were saved from damaged packs of \(restic.repository); "
          + "no pack was deleted; stop other programs that use the repository, and repair again")
    }
    for id in unreadableSnapshots where mayDropSnapshotFiles { try await files.delete(.snapshot, id) }
    let present = packs.filter { $0.digest != nil }
    for pack in present { try await files.delete(.pack, pack.id) }
    if !present.isEmpty { try await restic.rebuildIndex() }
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
      let placeholders = try await placeholderPacks()
      try await restic.saveMarks(DamageMarks.tags(damaged: damaged, placeholderPacks: kept + placeholders.map(\.id)))
      for pack in placeholders { try await files.write(pack) }
      if !placeholders.isEmpty { try await restic.rebuildIndex() }
    }
    try await restic.forget(listing.marks.records)
    return damaged
  }

  private func placeholderPacks() async throws -> [PackFile] {
    let missing = Array(try await restic.findDamage(reading: nil)?.damage.unindexedBlobs ?? [])
    let known = Dictionary(packs.flatMap(\.lost).map { ($0.id, $0.plaintextLength) }) { first, _ in first }
    return try stride(from: 0, to: missing.count, by: PackFile.mostBlobs).map { start in
      // The length is unknown if another program, or a repair that crashed, has dropped the blob.
      let lengths = missing[start...].prefix(PackFile.mostBlobs).map { ($0, max(known[$0] ?? 1, 1)) }
      return try PackFile(placeholders: Dictionary(uniqueKeysWithValues: lengths), key: key)
    }
  }

  /// Sorts the blobs of each pack that restic has named into intact and lost ones.
  private mutating func examinePacks() async throws {
    if damage.hasUnreadableIndex { return }
    var named = damage.corruptPacks.union(damage.missingPacks)
    if !damage.unreadablePacks.isEmpty {
      named.formUnion(try await restic.ids(of: "packs").filter { damage.unreadablePacks.contains(where: $0.hasPrefix) })
    }
    let index = try await restic.index(of: named)
    for id in named.sorted() {
      guard let blobs = index[id] else { throw unstable(id) }
      let isMissing = damage.missingPacks.contains(id)
      packs.append(isMissing ? DamagedPack(id: id, lost: blobs) : try await examine(id, blobs))
    }
  }

  private func examine(_ id: String, _ blobs: [Blob]) async throws -> DamagedPack {
    let contents = try await readTwice(.pack, id)
    var pack = DamagedPack(id: id, digest: PackFile.id(of: contents))
    for blob in blobs {
      if try key.authenticates(blob.bytes(in: contents)) { pack.intact.append(blob) } else { pack.lost.append(blob) }
    }
    // restic has read something else, as when its download broke off.
    if pack.digest == id, pack.lost.isEmpty { throw unstable(id) }
    return pack
  }

  /// One reading could be wrong while the file is whole.
  private func readTwice(_ kind: RepositoryFiles.Kind, _ id: String) async throws -> [UInt8] {
    let contents = try await files.read(kind, id)
    guard try await files.read(kind, id) == contents else { throw unstable(id) }
    return contents
  }

  private func unstable(_ id: String) -> WarrenError {
    WarrenError(
      .failedPrecondition,
      "file \(id.prefix(8)) of \(restic.repository) does not read the same way twice, so it was left as it is; "
        + "check the connection and the server's disk, and repair again")
  }
}

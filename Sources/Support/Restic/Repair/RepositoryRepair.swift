package import ClusterModel
import Foundation

/// The repair of one repository. Its rules are in docs/design/backup-repair.md:
///
/// 1. `init` reads all data, and changes nothing.
/// 2. `dropDamage` takes the unreadable blobs out of the index. A damaged pack is deleted only after its other blobs
///    are in a new pack that has been read back and is in the index.
/// 3. The caller backs up the live data. That backup uploads each dropped blob that the live data still contains.
/// 4. `markRemainingDamage` marks the snapshots that stay damaged. No snapshot that can be read is removed.
package struct RepositoryRepair: Sendable {
  private let restic: Restic
  private let editor: any RepositoryEditor
  private var packs: [DamagedPack] = []
  private var corruptIndexFiles: [String] = []
  private var corruptSnapshotFiles: [String] = []
  /// Whether the readable blobs of every damaged pack have been saved, so that the index may be rebuilt.
  private var hasSalvaged = false
  package let listing: Restic.Listing
  /// Why unreadable snapshot files and their data must be kept, as advice for the user. If nil, the files are deleted.
  package var reasonToKeepSnapshotFiles: String?

  /// Examines the repository, and returns nil if restic finds no damage.
  /// - Parameter record: receives the finding if no earlier repair has marked this damage. It is called first, so that
  ///   the finding is recorded even if a later step fails.
  package init?(_ repository: Restic, record: (WarrenError) async throws -> Void) async throws {
    let restic = repository.uncached
    guard let (finding, damage) = try await restic.findDamage(reading: .all) else { return nil }
    if (try? await restic.isMarked(damage)) != true { try await record(finding) }
    self.init(restic, listing: try await restic.listing())
    corruptSnapshotFiles = try await corrupt(.snapshot, among: listing.unreadable)
    if damage.hasUnreadableIndex {
      corruptIndexFiles = try await corrupt(.index, among: restic.ids(of: "index"))
      if corruptIndexFiles.isEmpty { throw restic.unstable("an index file") }
    } else {
      packs = try await examinePacks(namedIn: damage)
    }
  }

  private init(_ restic: Restic, listing: Restic.Listing) {
    self.restic = restic
    self.listing = listing
    editor = restic.editor
  }

  /// Does the lossless part of a repair, which needs no confirmation. Removes the placeholder packs that Warren 0.5.0
  /// wrote, and unmarks damaged snapshots whose missing data a later backup has uploaded.
  /// - Returns: the updated listing.
  package static func tidy(_ restic: Restic) async throws -> Restic.Listing {
    var repair = RepositoryRepair(restic.uncached, listing: try await restic.listing())
    let listing = repair.listing
    let placeholders = try await restic.placeholderPacks(listing.marks)
    let ids = Array(placeholders.keys)
    if let id = try await restic.snapshots(among: listing.undamaged, using: ids).first {
      throw restic.damaged(RepositoryDamage("snapshot \(id.prefix(8)) needs data that the repository has lost"))
    }
    if !ids.isEmpty, (try? await repair.editor.requireDeletion(of: ids)) != nil {
      repair.packs = placeholders.map { DamagedPack(id: $0.key, digest: $0.key, lost: $0.value) }
    } else if try await restic.damagedSnapshots(among: listing.damaged, placeholderPacks: ids) == listing.damaged {
      return listing
    }
    // Check first, so that new damage is reported instead of being silently marked.
    try await restic.check(reading: nil)
    try await repair.replaceDamagedPacks()
    _ = try await repair.markRemainingDamage()
    return try await restic.listing()
  }

  /// Tells the user which unreadable snapshot files are kept, and why.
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

  /// Removes the unreadable files and blobs. `markRemainingDamage` must be called afterwards, even if this fails.
  package mutating func dropDamage() async throws {
    try await editor.requireDeletion(of: presentPacks.map(\.id))
    for id in corruptSnapshotFiles where reasonToKeepSnapshotFiles == nil { try await editor.delete(.snapshot, id) }
    for id in corruptIndexFiles { try await editor.delete(.index, id) }
    if corruptIndexFiles.isEmpty { return try await replaceDamagedPacks() }
    // Make two passes. The first handles the packs that the remaining index files list, and the second handles the
    // packs that rebuilding the index has added.
    for _ in 1...2 {
      hasSalvaged = false
      packs = try await examinePacks(namedIn: restic.findDamage(reading: .all)?.damage ?? RepositoryDamage())
      try await editor.requireDeletion(of: presentPacks.map(\.id))
      try await replaceDamagedPacks()
    }
  }

  /// Marks the snapshots that are still damaged, and removes the earlier marks.
  /// - Returns: the ids of the damaged snapshots.
  package func markRemainingDamage() async throws -> [String] {
    guard hasSalvaged else { return [] }
    // An earlier step may have failed after deleting a pack and before rebuilding the index.
    try await restic.rebuildIndex()
    let listing = try await restic.listing()
    let placeholders = Array(try await restic.placeholderPacks(listing.marks).keys)
    let damaged = try await restic.damagedSnapshots(among: listing.readable, placeholderPacks: placeholders)
    if !damaged.isEmpty {
      try await restic.saveMarks(damaged: damaged, lostLengths: restic.lostBlobs(knownFrom: listing.marks))
    }
    try await restic.forget(listing.marks.records)
    return damaged
  }

  private var presentPacks: [DamagedPack] { packs.filter { $0.digest != nil } }

  private mutating func replaceDamagedPacks() async throws {
    // Record the lost blobs and copy the intact blobs before rebuilding the index. The rebuild drops the index entries
    // of every blob in a missing or truncated pack.
    let lost = Dictionary(packs.flatMap(\.lost).map { ($0.id, $0.plaintextLength) }) { first, _ in first }
    if !lost.isEmpty { try await restic.saveMarks(damaged: [], lostLengths: lost) }
    let salvaged = try await editor.salvage(presentPacks)
    hasSalvaged = true
    try await restic.rebuildIndex()
    guard try await restic.index(of: Set(salvaged.keys)).mapValues({ Set($0.map(\.id)) }) == salvaged else {
      throw WarrenError(
        .failedPrecondition,
        "restic has not indexed the blobs that were saved from damaged packs of \(restic.repository); "
          + "no pack was deleted; stop other programs that use the repository, and repair again")
    }
    for pack in presentPacks { try await editor.delete(.pack, pack.id) }
    if !presentPacks.isEmpty { try await restic.rebuildIndex() }
  }

  private func examinePacks(namedIn damage: RepositoryDamage) async throws -> [DamagedPack] {
    var named = damage.corruptPacks.union(damage.missingPacks)
    if !damage.unreadablePacks.isEmpty {
      named.formUnion(try await restic.ids(of: "packs").filter { damage.unreadablePacks.contains(where: $0.hasPrefix) })
    }
    let index = try await restic.index(of: named)
    let key = try await restic.masterKey()
    var packs: [DamagedPack] = []
    for id in named.sorted() {
      guard let blobs = index[id] else { throw restic.unstable("the index") }
      let isMissing = damage.missingPacks.contains(id)
      packs.append(isMissing ? DamagedPack(id: id, lost: blobs) : try await examine(id, blobs, key))
    }
    return packs
  }

  /// Sorts a pack's blobs into intact and lost ones.
  private func examine(_ id: String, _ blobs: [Blob], _ key: MasterKey) async throws -> DamagedPack {
    var pack = DamagedPack(id: id, digest: PackFile.id(of: try await editor.readPack(id)))
    // Read the pack twice, because one read may return wrong data although the file is intact.
    let contents = try await editor.contents(of: pack, in: restic)
    for blob in blobs {
      if try key.authenticates(blob.bytes(in: contents)) { pack.intact.append(blob) } else { pack.lost.append(blob) }
    }
    // The pack is intact, so restic must have misread it, for example after an interrupted download.
    if pack.digest == id, pack.lost.isEmpty { throw restic.unstable("pack \(id.prefix(8))") }
    return pack
  }

  private func corrupt(_ kind: RepositoryFileKind, among ids: [String]) async throws -> [String] {
    var found: [String] = []
    for id in ids where try await editor.isCorrupt(kind, id) { found.append(id) }
    return found
  }
}

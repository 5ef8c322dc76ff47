import ChildProcess
import ClusterModel

/// Methods that find damage. An error about damage has a `RepositoryDamage` as its cause.
extension Restic {
  /// A fraction of the packs, chosen by pack id, for `restic check --read-data-subset=NUMBER/PARTS`.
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

  /// The maximum number of snapshot ids on one command line.
  static let mostArguments = 1000

  /// Checks the repository's structure. Ignores damage in snapshots that a repair has already marked as damaged.
  /// - Parameter subset: the packs whose contents are also read and verified.
  package func check(reading subset: Subset?) async throws {
    // Without a lock, a concurrent prune can look like damage, so a second run with a lock confirms it.
    for locking in [false, true] {
      let exit = try await runCheck(reading: subset, locking: locking)
      if exit.status == 0 { return }
      let error = exit.messages.error(status: exit.status, of: self)
      let damage = exit.messages.damage
      guard error.cause is RepositoryDamage else { throw damage.hasProof ? damaged(damage) : error }
      if try await isMarked(damage) { return }
      if locking { throw error }
    }
  }

  /// - Parameter locking: whether to take an exclusive lock.
  /// - Throws: if the check could not read everything, so that the damage that is returned is complete.
  func findDamage(
    reading subset: Subset?, locking: Bool = true
  ) async throws -> (error: WarrenError, damage: RepositoryDamage)? {
    let exit = try await runCheck(reading: subset, locking: locking)
    if exit.status == 0 { return nil }
    let error = exit.messages.error(status: exit.status, of: self)
    guard let damage = error.cause as? RepositoryDamage else { throw error }
    return (error, damage)
  }

  private func runCheck(reading subset: Subset?, locking: Bool) async throws -> Exit {
    let reading = subset.map { ["--read-data-subset=\($0.number)/\($0.parts)"] } ?? []
    return try await runUnlocked(["check"] + reading + (locking ? [] : ["--no-lock"]), timeout: Self.longTimeout)
  }

  /// Checks that every pack in the index exists. A backup skips indexed data, so it would not replace a missing pack.
  package func requireIndexedPacks() async throws {
    let arguments = ["check", "--no-lock", "--with-cache"]
    var exit = try await runUnlocked(arguments, timeout: Self.longTimeout)
    // Check again, because a concurrent prune can make packs appear to be missing.
    if exit.messages.damage.lacksIndexedData { exit = try await runUnlocked(arguments, timeout: Self.longTimeout) }
    if exit.status == 0 { return }
    let error = exit.messages.error(status: exit.status, of: self)
    // Ignore damage that concerns only earlier snapshots, since it cannot affect the new snapshot.
    if error.code != .dataLoss || exit.messages.damage.lacksIndexedData { throw error }
  }

  /// Returns the snapshots that need a blob that is missing from the index or is only a placeholder.
  func damagedSnapshots(among ids: [String], placeholderPacks: [String]) async throws -> [String] {
    let unindexed = Set(try await uncached.snapshotsWithUnindexedBlobs(among: ids[...]))
    let others = ids.filter { !unindexed.contains($0) }
    let damaged = unindexed.union(try await snapshots(among: others, using: placeholderPacks))
    return ids.filter(damaged.contains)
  }

  /// Returns the snapshots among `ids` whose files have data in any of `packs`.
  func snapshots(among ids: [String], using packs: [String]) async throws -> Set<String> {
    struct Match: Decodable { var snapshot: String }
    if packs.isEmpty { return [] }
    var found: Set<String> = []
    for start in stride(from: 0, to: ids.count, by: Self.mostArguments) {
      let chosen = ids[start...].prefix(Self.mostArguments).map { "--snapshot=\($0)" }
      let json = try await output(of: ["find", "--no-lock", "--json", "--pack"] + chosen + packs)
      found.formUnion((try decode(json) as [Match]).map(\.snapshot))
    }
    return found
  }

  /// Whether the damage affects only snapshots that a repair has marked.
  func isMarked(_ damage: RepositoryDamage) async throws -> Bool {
    let listing = try await uncached.listing()
    guard listing.hasMarks, listing.unreadable.isEmpty, !damage.hasUnreadableIndex else { return false }
    let placeholders = Array(try await placeholderPacks(listing.marks).keys)
    guard damage.affectsNoFile(besides: Set(placeholders)) else { return false }
    let unmarked = listing.undamaged + listing.marks.records
    return try await damagedSnapshots(among: unmarked, placeholderPacks: placeholders).isEmpty
  }

  private func snapshotsWithUnindexedBlobs(among ids: ArraySlice<String>) async throws -> [String] {
    if ids.isEmpty { return [] }
    if ids.count <= Self.mostArguments {
      do {
        try await run(["stats", "--no-lock", "--mode=raw-data"] + ids)
        return []
      } catch let error as WarrenError where error.code == .dataLoss {
        if ids.count == 1 { return Array(ids) }
      }
    }
    let half = ids.count / 2
    return try await snapshotsWithUnindexedBlobs(among: ids.prefix(half))
      + snapshotsWithUnindexedBlobs(among: ids.dropFirst(half))
  }
}

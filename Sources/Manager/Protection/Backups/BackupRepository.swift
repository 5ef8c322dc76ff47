package import ClusterModel
import ClusterStore
import Logging
import Orchestration
import Restic
import WarrenAPI

/// Lists, saves to, prunes and checks a destination's cluster-state and volume repositories, on the leader.
package struct BackupRepository: Sendable {
  private let destination: BackupDestination
  private let context: BackupContext

  package init(_ destination: BackupDestination, _ context: BackupContext) {
    self.destination = destination
    self.context = context
  }

  /// All snapshots, oldest first, including those of other clusters.
  package func snapshots() async throws -> [BackupSnapshot] { try await listing().snapshots }

  /// Returns the snapshots of both repositories, and the ids of the snapshots whose files cannot be read.
  package func listing() async throws -> (snapshots: [BackupSnapshot], unreadable: [String]) {
    try await context.restic(.cluster, of: destination).probe(writing: false)
    async let states = context.restic(.cluster, of: destination).listing()
    let volumes = try await context.restic(.volumes, of: destination).listing()
    let all = try await states.snapshots + volumes.snapshots.markingSuperseded(record: context.store.view.volume)
    let unreadable = try await states.unreadable + volumes.unreadable
    if let id = unreadable.first {
      // The listing is useful even if the damage cannot be recorded.
      try? await context.noteDamage("the file of snapshot \(id.prefix(8)) cannot be read", at: destination)
    }
    return (all.sorted(on: \.time), unreadable)
  }

  /// Backs up the images first and then the cluster state, because the state's snapshot lists the images' snapshots.
  /// - Returns: the results of the images that failed, followed by the result for the state.
  @discardableResult
  func saveState(rereadsAll: Bool = false) async throws -> [BackupRecord] {
    var images: [BackupRecord] = []
    let state = try await context.attempt(BackupRecord.state, at: destination) { record in
      let restic = try context.restic(.cluster, of: destination)
      try await restic.probe()
      images = try await ImageBackups.save(to: destination, rereadsAll: rereadsAll, context)
      let state = try await context.state()
      var bytes: [UInt8] = []
      try await state.write { bytes += $0 }
      var snapshot = BackupSnapshot(name: "cluster", kind: .state, cluster: state.cluster, time: state.madeAt)
      snapshot.generation = context.store.view.cluster?.backupGeneration ?? ""
      snapshot.images = images.map { String($0.snapshotID.prefix(8)) }
      let saved = try await restic.backUp(bytes, named: "cluster.backup", as: snapshot)
      try await restic.requireIndexedPacks()
      record.snapshotID = saved.id
      record.sizeBytes = saved.sizeBytes
      record.sharesDisk = restic.sharesDisk(with: context.dataDirectory)
      record.warning = ""
    }
    return images.filter { !$0.error.isEmpty } + [state]
  }

  /// The snapshots that `prune` would remove.
  package func expiredSnapshots() async throws -> [BackupSnapshot] { try expired(of: try await snapshots()) }

  private func expired(of snapshots: [BackupSnapshot]) throws -> [BackupSnapshot] {
    try BackupPruning.expired(of: snapshots, at: destination.id, now: context.store.now(), in: context.store.view)
  }

  /// - Parameter always: if true, searches for unused data even when no snapshot has expired.
  /// - Returns: the result, and the snapshots that were removed.
  @discardableResult
  package func prune(always: Bool = false) async throws -> (result: BackupRecord, removed: [BackupSnapshot]) {
    var removed: [BackupSnapshot] = []
    let result = try await context.maintaining(destination) {
      try await context.attempt(BackupRecord.pruning, at: destination) { record in
        if let damage = context.store.view.damageResult(at: destination) {
          throw WarrenError(.failedPrecondition, "nothing is removed, because \(damage.error)")
        }
        for part in Restic.Part.allCases {
          // A failed prune may have removed snapshots without deleting their data.
          try await prune(part, always: always || !record.error.isEmpty) { removed += $0 }
        }
      }
    }
    return (result, removed)
  }

  /// - Parameter note: called with the snapshots that were removed.
  private func prune(_ part: Restic.Part, always: Bool, note: ([BackupSnapshot]) -> Void) async throws {
    let restic = try context.restic(part, of: destination)
    let listing = try await RepositoryRepair.tidy(restic)
    let expired = try expired(of: listing.snapshots)
    let damaged = Set(listing.damaged).subtracting(expired.map(\.id))
    if expired.isEmpty, !always, !(listing.hasMarks && damaged.isEmpty) { return }
    // Before removing snapshots, check that the remaining snapshots have all their data, since they will be the only
    // copies left.
    try await restic.check(reading: nil)
    try await restic.forget(expired.map(\.id))
    note(expired)
    context.logger.info("backup.pruned", metadata: ["in": "\(restic.repository)", "snapshots": "\(expired.count)"])
    if damaged.isEmpty { return try await restic.prune(after: listing) }
    let replaced = BackupPruning.replacedDamaged(of: listing.snapshots, in: context.store.view)
    let lasting = damaged.subtracting(replaced.map(\.id)).sorted().map { String($0.prefix(8)) }
    if lasting.isEmpty { return }
    throw WarrenError(
      .failedPrecondition,
      "restic frees no space in \(restic.repository) while it has damaged snapshots, and these have no newer backup "
        + "of this cluster: \(lasting.abridgedList); get their files with 'warren backup restore --partial', "
        + "or remove them with 'restic forget'")
  }

  /// Checks the destination's cluster and volume repositories, and that each item's last good snapshot exists.
  /// - Returns: a failed result if the check fails, or if earlier damage has not been cleared by a full read.
  package func check(readingData: Bool) async throws -> BackupRecord {
    var result = try await context.maintaining(destination) { try await check(reading: readingData ? .all : nil) }
    if !readingData, result.warning.isEmpty { result.warning = "the files' data was not read; --read-data reads it" }
    return result.error.isEmpty ? context.store.view.damageResult(at: destination) ?? result : result
  }

  @discardableResult
  func check(reading subset: Restic.Subset?) async throws -> BackupRecord {
    try await context.attempt(BackupRecord.check, at: destination) { record in
      let start = context.store.now()
      try await checkRepositories(reading: subset)
      if let subset {
        try await context.store.update { try BackupChecks.noteRead(subset, at: destination.id, start: start, in: &$0) }
      }
      let entries = BackupStatus(of: destination, in: context.store.view, now: context.store.now()).entries
      let snapshots = try await snapshots()
      let damaged = snapshots.filter(\.isDamaged)
      record.warning =
        damaged.isEmpty ? "" : "\(counted(damaged.count, "snapshot")) marked as damaged; see: warren backup snapshots"
      if context.store.view.backupRecord(BackupRecord.check, at: destination.id).progress?.failedRead != nil {
        record.warning =
          "an earlier check that read more has failed; run 'warren backup check \(destination.name) --read-data'"
      }
      let ids = Set(snapshots.map(\.id) + [""])
      let lost = entries.filter { !ids.contains($0.record.snapshotID) }.map(\.name).joined(separator: ", ")
      guard lost.isEmpty else {
        throw WarrenError(
          .dataLoss, "the last good backup of \(lost) is gone; run 'warren backup run', and check again")
      }
      let damagedIDs = Set(damaged.map(\.id))
      let unusable = entries.filter { damagedIDs.contains($0.record.snapshotID) }.map(\.name).joined(separator: ", ")
      if unusable.isEmpty { return }
      throw WarrenError(
        .dataLoss,
        "the last backup of \(unusable) is damaged; bring its node up, or load the image again; "
          + "then run 'warren backup repair \(destination.name)'")
    }
  }

  private func checkRepositories(reading subset: Restic.Subset?) async throws {
    do {
      for part in Restic.Part.allCases {
        let restic = try context.restic(part, of: destination)
        try await restic.probe()
        try await restic.check(reading: subset)
      }
    } catch {
      // Damage has a record of its own, which also lasts until the data has been read.
      guard let subset, !Task.isCancelled, !((error as? WarrenError)?.cause is RepositoryDamage) else { throw error }
      try await context.store.update {
        try BackupChecks.noteFailedRead(subset, error: "on \(context.node): \(error)", at: destination.id, in: &$0)
      }
      throw error
    }
  }
}

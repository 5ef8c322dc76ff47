package import ClusterModel
import ClusterStore
import Restic

/// Implements `backup repair`: drops the data that cannot be read, saves all live data again, and marks the snapshots
/// that stay damaged.
///
/// A repair can be repeated after any interruption. The damage stays recorded until the last step has read all data.
package struct BackupRepair: Sendable {
  package enum Event: Sendable {
    case progress(BackupProgress)
    /// A message about something that is about to be dropped or rebuilt.
    case change(String)
    /// The snapshot could not be healed.
    case damaged(BackupSnapshot)
  }

  package typealias Report = @Sendable (Event) async throws -> Void

  private let destination: BackupDestination
  private let context: BackupContext
  private let report: Report

  private static let name = "repository"

  package init(_ destination: BackupDestination, _ context: BackupContext, report: @escaping Report) {
    self.destination = destination
    self.context = context
    self.report = report
  }

  /// - Parameter isDryRun: reports the changes without making them. Damage that is found is still recorded.
  package func run(isDryRun: Bool) async throws {
    try await announce("waiting for a check or a prune")
    try await context.maintaining(destination) {
      let start = context.store.now()
      let repairs = try await findDamage(isDryRun: isDryRun)
      if isDryRun { return }
      if repairs.isEmpty {
        try await context.store.update { try BackupChecks.noteRead(.all, at: destination.id, start: start, in: &$0) }
      } else {
        try await heal(repairs)
      }
      try await announce("checking")
      let result = try await BackupRepository(destination, context).check(reading: repairs.isEmpty ? nil : .all)
      try await report(.progress(BackupProgress(Self.name, result: result)))
    }
  }

  /// - Returns: a repair for each repository that is damaged.
  private func findDamage(isDryRun: Bool) async throws -> [RepositoryRepair] {
    var repairs: [RepositoryRepair] = []
    for part in Restic.Part.allCases {
      try await announce("reading all data")
      let restic = try context.restic(part, of: destination)
      try await restic.probe()
      let found = try await RepositoryRepair(restic) { try await context.noteDamage("\($0)", at: destination) }
      guard var repair = found else {
        if !isDryRun { _ = try await RepositoryRepair.tidy(restic) }
        continue
      }
      repair.reasonToKeepSnapshotFiles = reasonToKeep(unreadableIn: repair.listing, of: part)
      repairs.append(repair)
      for change in repair.changes { try await report(.change("\(part.rawValue): \(change)")) }
    }
    return repairs
  }

  private func heal(_ found: [RepositoryRepair]) async throws {
    var repairs = found
    var failure: (any Error)?
    do {
      try await announce("dropping what cannot be read")
      for index in repairs.indices { try await repairs[index].dropDamage() }
      try await saveAgain()
      try await announce("marking the snapshots that stay damaged")
    } catch {
      failure = error
    }
    // Mark the damaged snapshots even if the repair failed or was cancelled, because a partial restore works only on a
    // marked snapshot.
    let marking = await Task { [repairs] in
      var damaged: [String] = []
      for repair in repairs { damaged += try await repair.markRemainingDamage() }
      return damaged
    }.result
    if let failure { throw failure }
    let listed = try await BackupRepository(destination, context).snapshots().indexed(by: \.id)
    for id in try marking.get() { try await report(.damaged(listed[id] ?? Self.foreignSnapshot(id))) }
    guard let kept = repairs.compactMap(\.keptSnapshotFiles).first else { return }
    throw WarrenError(
      .failedPrecondition, "the repair of \(destination.name) is not complete; it kept \(kept); then repeat the repair")
  }

  /// Returns a reason not to delete unreadable snapshot files. They may be the only reference to lost or foreign data.
  private func reasonToKeep(unreadableIn listing: Restic.Listing, of part: Restic.Part) -> String? {
    let view = context.store.view
    if part == .volumes, view.volumes.contains(where: { $0.hold == .lost }) {
      return "data is not restored yet; run 'warren backup restore --lost'"
    }
    let own = Set(view.backupRecords.map(\.snapshotID))
    let isShared = listing.snapshots.contains { $0.cluster != view.cluster?.id }
    guard isShared, !own.isSuperset(of: listing.unreadable) else { return nil }
    return "it may be another cluster's; if 'restic recover' finds no data that is needed, delete it"
  }

  /// Backs up all live data again. A failed backup is reported but not thrown, since a later repair can still succeed.
  private func saveAgain() async throws {
    for var run in try BackupRun.select(destination: destination.name, volume: "", stack: "", in: context.store.view) {
      run.rereadsAll = true
      try await run.perform(context) { try await report(.progress($0)) }
    }
  }

  private func announce(_ step: String) async throws {
    try await report(.progress(BackupProgress(Self.name, step: step)))
  }

  private static func foreignSnapshot(_ id: String) -> BackupSnapshot {
    var snapshot = BackupSnapshot(name: "data that Warren did not save", kind: .copy, cluster: "", time: .epoch)
    snapshot.id = id
    return snapshot
  }
}

package import ClusterModel
import ClusterStore
import NIOConcurrencyHelpers
import Restic

/// `backup repair`: drops what is damaged, saves all live data again, and removes the snapshots that stay broken.
///
/// It can be repeated after any interruption. The damage stays known until its last step has read all data.
package struct BackupRepair: Sendable {
  private let destination: BackupDestination
  private let context: BackupContext
  private let report: BackupContext.Report

  private static let name = "repository"

  package init(_ destination: BackupDestination, _ context: BackupContext, report: @escaping BackupContext.Report) {
    self.destination = destination
    self.context = context
    self.report = report
  }

  /// - Parameter lose: told of each snapshot that was removed.
  package func run(lose: (BackupSnapshot) async throws -> Void) async throws {
    try await announce("waiting for a check or a prune")
    try await context.maintaining(destination) {
      let start = context.store.now()
      let repository = BackupRepository(destination, context)
      let damaged = try await dropDamage()
      if damaged.isEmpty {
        try await context.store.update { try BackupChecks.noteRead(.all, at: destination.id, start: start, in: &$0) }
      } else {
        try await saveAgain()
        let listed = try await repository.snapshots().indexed(by: \.id)
        for restic in damaged {
          try await announce("looking for lost snapshots")
          let broken = try await restic.brokenSnapshots()
          try await restic.forget(broken)
          for id in broken { try await lose(listed[id] ?? Self.foreignSnapshot(id)) }
        }
      }
      try await announce("checking")
      let result = try await repository.check(reading: damaged.isEmpty ? nil : .all)
      try await report(BackupProgress(Self.name, result: result))
    }
  }

  /// - Returns: the repositories that were damaged.
  private func dropDamage() async throws -> [Restic] {
    var damaged: [Restic] = []
    for part in Restic.Part.allCases {
      try await announce("reading all data")
      let restic = try context.restic(part, of: destination)
      try await restic.probe()
      // With a damaged index, restic reads no packs. They are read in a second round.
      for round in 1...2 {
        do {
          try await restic.check(reading: .all)
          break
        } catch let error as WarrenError {
          guard let damage = error.cause as? RepositoryDamage else { throw error }
          try await context.store.update {
            try BackupChecks.noteDamage("\(error)", at: destination.id, now: context.store.now(), in: &$0)
          }
          if round == 1 { damaged.append(restic) }
          try await announce("dropping what is damaged")
          try await restic.drop(damage)
          if !damage.hasUnreadableIndex { break }
        }
      }
    }
    return damaged
  }

  /// - Throws: if any backup fails. The broken snapshots may then be all that is left of a volume.
  private func saveAgain() async throws {
    guard
      var run = try BackupRun.select(destination: destination.name, volume: "", stack: "", in: context.store.view).first
    else { return }
    run.rereadsAll = true
    let failures = NIOLockedValueBox<[String]>([])
    _ = try await run.perform(context) { progress in
      if let error = progress.result?.error, !error.isEmpty { failures.withLockedValue { $0.append(error) } }
      try await report(progress)
    }
    guard let reason = failures.withLockedValue({ $0.first }) else { return }
    throw WarrenError(
      .failedPrecondition,
      "the repair of \(destination.name) is not complete, and no snapshot was removed; repair again once all data can "
        + "be saved; a backup has failed: \(reason)")
  }

  private func announce(_ step: String) async throws { try await report(BackupProgress(Self.name, step: step)) }

  private static func foreignSnapshot(_ id: String) -> BackupSnapshot {
    var snapshot = BackupSnapshot(name: "data that Warren did not save", kind: .copy, cluster: "", time: .epoch)
    snapshot.id = id
    return snapshot
  }
}

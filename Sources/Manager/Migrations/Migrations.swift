import ClusterModel
import ClusterStore
import Logging
package import ManagerCore

/// Converts the records of earlier releases once, so that all other code knows one shape. See docs/design/upgrades.md.
///
/// A new leader runs the pending migrations before its control loops. They cannot run when a store is opened, because
/// they make random ids, and the managers would diverge.
package enum Migrations {
  /// Append new migrations, and raise `Cluster.latestMigration`. Stores remember the numbers, so they never change.
  static let all = [
    Migration(1, "raise-feature-level") { _, _ in [raiseFeatureLevel] },
    Migration(2, "record-stacks") { view, _ in LabelledStacks.steps(in: view) },
    Migration(3, "key-paths") { view, _ in LegacyClaims.steps(in: view) },
    Migration(4, "leave-former-paths") { view, _ in FormerPaths.steps(in: view) },
    Migration(5, "record-data") { view, _ in DataAdoption.steps(in: view) },
    Migration(6, "name-copied-paths") { view, _ in DataAdoption.stepsForUnmountedCopies(in: view) },
    Migration(7, "seal-credentials", steps: CredentialSealing.steps),
    Migration(8, "track-restore") { _, _ in [trackRestore] },
    Migration(9, "keep-public-nodes") { view, _ in FormerPorts.steps(in: view) },
  ]

  /// Returns when the store is migrated, or the task is cancelled.
  package static func run(in loops: LoopContext, sealer: SecretSealer) async {
    await LeaderLoop("migrate", in: loops).run {
      // Without a term, the store first applies all earlier commits. A stale view could hide an old record.
      let view = try await loops.store.updateBeforeMigration { $0.view }
      guard let migration = next(in: view) else { return .done }
      let metadata: Logger.Metadata = ["number": "\(migration.number)", "name": "\(migration.name)"]
      for step in migration.steps(in: view, sealer: sealer) {
        try Task.checkCancellation()
        guard let refusal = try await perform(step, in: loops) else { continue }
        let details: Logger.Metadata = ["object": "\(step.subject)", "reason": "\(refusal)"]
        loops.logger.warning("migration.skipped", metadata: metadata.merging(details) { $1 })
      }
      loops.logger.notice("migration.applied", metadata: metadata)
      return .again(after: .zero)
    }
  }

  static func next(in view: StoreView) -> Migration? {
    view.cluster.flatMap { cluster in all.first { $0.number > cluster.lastMigration } }
  }

  private struct Refusal: Error {
    let cause: any Error
  }

  /// - Returns: why the step's object stays as it is, if no retry could change that. Retrying would block every write
  ///   for ever, also the one with which the operator could remove the cause.
  private static func perform(_ step: Migration.Step, in loops: LoopContext) async throws -> (any Error)? {
    do {
      try await loops.store.updateBeforeMigration(in: loops.term) { transaction in
        do { try step.apply(&transaction) } catch  where !step.isRequired { throw Refusal(cause: error) }
      }
      return nil
    } catch let refusal as Refusal {
      return refusal.cause
    } catch let error as WarrenError where error.code == .invalidArgument && !step.isRequired {
      // The change is too large for one entry of the log.
      return error
    }
  }

  /// The snapshot's format follows the level, so that no release before 0.8.0 opens the converted store.
  private static let raiseFeatureLevel = Migration.Step("the cluster", isRequired: true) {
    try $0.raiseFeatureLevel(to: .previous)
  }

  /// Gives a cluster that an early release restored its `DataRecovery`. The leader then asks the nodes for their data
  /// again, but awaits none of them.
  private static let trackRestore = Migration.Step("the cluster", isRequired: true) { transaction in
    guard var cluster = transaction.view.cluster, cluster.dataRecovery == nil,
      let since = cluster.restoration?.from ?? (cluster.verifiesData ? .epoch : nil)
    else { return }
    cluster.dataRecovery = DataRecovery(since: since)
    try transaction.put(cluster)
  }
}

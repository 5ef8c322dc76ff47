package import ClusterModel
import Consensus

extension StoreView {
  /// Whether the stored data has the one shape that this release's rules know.
  package var isMigrated: Bool { cluster.map { $0.lastMigration >= Cluster.latestMigration } ?? true }

  /// The nodes that receive the Raft log.
  package var logHolders: [ClusterNode] {
    struct LogHolders { let nodes: [ClusterNode] }
    return nodes.derived { LogHolders(nodes: $0.filter(\.holdsLog)) }.nodes
  }

  /// The managers that have not announced the previous release or a later one, sorted. They could not read what this
  /// release writes. After an upgrade of a stopped cluster, that includes each manager that has not started yet.
  package var outdatedManagers: [NodeID] { logHolders.filter(\.isOutdated).map(\.id).sorted() }

  /// - Throws: `failedPrecondition` while there are `outdatedManagers`.
  package func refuseOutdatedManagers() throws(WarrenError) {
    let outdated = outdatedManagers
    guard let first = outdated.first else { return }
    throw WarrenError(
      .failedPrecondition,
      "nothing can be stored while a manager is older than \(FeatureLevel.previousRelease); upgrade and start "
        + "\(outdated.abridgedList); for one that is gone for good: warren node remove \(first)",
      reason: .managersTooOld)
  }
}

extension ClusterStore {
  private static let migrationWait = Duration.seconds(10)

  /// Waits a while if the leader is migrating the store. That takes milliseconds, unless it fails.
  func awaitMigration() async {
    guard isMigrationDue(in: view) else { return }
    _ = try? await withDeadline(Self.migrationWait) {
      await self.until([.cluster, .node]) { !self.isMigrationDue(in: $0) }
    }
  }

  /// - Throws: if an upgrade has not got far enough for ordinary writes.
  func requireMigrated(_ view: StoreView) throws(WarrenError) {
    if view.isMigrated { return }
    try view.refuseOutdatedManagers()
    guard isMigrationDue(in: view) else { return }
    throw WarrenError(
      .unavailable,
      "the leader has not finished converting the data of an earlier release; nothing was stored; "
        + "see 'warren status', and try again")
  }

  private func isMigrationDue(in view: StoreView) -> Bool {
    if view.isMigrated || !view.outdatedManagers.isEmpty { return false }
    // A leader of 0.8.0 runs no migration, so its followers must not wait for one. It converts old data itself.
    let isLeader = state.withLockedValue { $0.log }?.leadership.isLeader == true
    return isLeader || view.logHolders.allSatisfy { $0.description.featureLevel >= .release09 }
  }
}

import ClusterModel
import ClusterStore

/// The leader's loop that seals volume credentials which were stored in clear, as soon as every manager can open sealed
/// ones. No task's spec changes, so no task is restarted.
package struct CredentialSealing {
  let loops: LoopContext
  let sealer: SecretSealer

  package init(loops: LoopContext, sealer: SecretSealer) {
    self.loops = loops
    self.sealer = sealer
  }

  private var store: ClusterStore { loops.store }

  /// Runs until cancelled.
  package func run() async {
    await LeaderLoop("seal-credentials", in: loops).run(wakingOn: .matching(\.mayNeedSealing)) {
      try await sealAll()
      return .done
    }
  }

  /// Seals all credentials, with one transaction per object because tasks may be large. Volumes go first, since nodes
  /// get the credentials from the volumes' records.
  func sealAll() async throws {
    guard store.view.supports(.dataRecords) else { return }
    for id in store.view.volumes.filter(\.options.hasClearCredentials).map(\.id) {
      try await store.update(in: loops.term) { transaction in
        guard let volume = transaction.view.volume(id) else { return }
        try transaction.put(try sealer.sealed(volume, in: transaction.view))
      }
    }
    for id in store.view.tasks.filter(\.hasClearCredentials).map(\.id) {
      try await store.update(in: loops.term) { transaction in
        guard var task = transaction.view.task(id) else { return }
        try transaction.raiseFeatureLevel(to: .dataRecords)
        task.removeCredentials()
        try transaction.put(task)
      }
    }
  }
}

extension StoreChange {
  /// Task changes need not be watched: a task gets its bindings in a transaction that also writes their volumes.
  fileprivate var mayNeedSealing: Bool {
    switch self {
    case .volume(_, let new): new?.options.hasClearCredentials == true
    default: changesFeatureLevel
    }
  }
}

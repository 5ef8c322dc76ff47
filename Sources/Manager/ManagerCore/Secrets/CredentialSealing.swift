import ClusterModel
import ClusterStore

/// A loop on the leader that encrypts volume credentials that were stored in plain text. It waits until every manager
/// supports encrypted credentials. It changes no task's spec, so no task is restarted.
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
    await LeaderLoop("seal-credentials", in: loops).run(wakingOn: .matching { $0.mayNeedSealing }) {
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
  /// Ignores task changes, because the transaction that binds a task to its volumes also writes those volumes.
  fileprivate var mayNeedSealing: Bool {
    switch self {
    case .volume(_, let new): new?.options.hasClearCredentials == true
    default: changesFeatureLevel
    }
  }
}

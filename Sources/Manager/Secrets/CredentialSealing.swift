import ClusterModel
import ClusterStore
import Logging

/// The leader's loop that seals the credentials of volumes that were stored in clear, as soon as every manager can open
/// them. It changes no task's spec, so none is restarted.
struct CredentialSealing {
  let store: ClusterStore
  let term: UInt64?
  let sealer: SecretSealer
  var clock: any Clock<Duration> = .continuous
  let logger: Logger

  /// Until cancelled.
  func run() async {
    await store.follow(.matching(\.mayNeedSealing)) { _ in
      while !Task.isCancelled {
        do { return try await sealAll() } catch {
          if Task.isCancelled { return }
          logger.warning("volume.sealing-postponed", metadata: ["reason": "\(error)"])
          try? await clock.sleep(for: .seconds(5))
        }
      }
    }
  }

  /// One transaction for each object, because tasks may be large. Volumes come first: nodes get their values from them.
  func sealAll() async throws {
    guard store.view.supports(.dataRecords) else { return }
    for id in store.view.volumes.filter(\.options.hasClearCredentials).map(\.id) {
      try await store.update(in: term) { transaction in
        guard let volume = transaction.view.volume(id) else { return }
        try transaction.put(try sealer.sealed(volume, in: transaction.view))
      }
    }
    for id in store.view.tasks.filter(\.hasClearCredentials).map(\.id) {
      try await store.update(in: term) { transaction in
        guard var task = transaction.view.task(id) else { return }
        try transaction.raiseFeatureLevel(to: .dataRecords)
        task.removeCredentials()
        try transaction.put(task)
      }
    }
  }
}

extension StoreChange {
  /// A task gets its bindings in a transaction that also writes their volumes.
  fileprivate var mayNeedSealing: Bool {
    switch self {
    case .volume(_, let new): new?.options.hasClearCredentials == true
    case .node(let old, let new):
      old?.holdsLog != new?.holdsLog || old?.description.featureLevel != new?.description.featureLevel
    default: false
    }
  }
}

package import ClusterModel
package import ClusterStore
import ManagerCore

/// Refuses commands that move or delete data until all nodes have reported after a restore, because the store may be
/// outdated. Commands that choose which data to use (adopt, release, failover) are still allowed.
package enum RestoreWait {
  /// - Parameter action: what is refused, such as `delete volume data`.
  /// - Throws: `failedPrecondition` while a node is awaited.
  package static func refuse(_ action: String, in view: StoreView) throws(WarrenError) {
    guard let first = view.awaitedNodes.first else { return }
    throw WarrenError(
      .failedPrecondition,
      "cannot \(action) yet; the cluster was restored, and node \(view.awaitedNodes.abridgedList) may have newer data; "
        + "nothing was changed; start Warren there with this manager's address, or if it is gone for good, "
        + "run: warren node remove \(first) --force",
      reason: .restoreIncomplete)
  }

  /// Refuses to prune a service that has data, or to change its mounts or constraints.
  static func refuseChangedMounts(of ids: [ServiceID], in transaction: StoreTransaction) throws(WarrenError) {
    let base = transaction.base
    // `--use-local` changes mounts too, but is allowed: it records the operator's choice in `dataRecovery`.
    guard !base.awaitedNodes.isEmpty, base.cluster?.dataRecovery == transaction.view.cluster?.dataRecovery else {
      return
    }
    let resolver = MountResolver(base)
    for old in ids.compactMap(base.service) where !old.dataMounts.isEmpty || !resolver.data(of: old).isEmpty {
      guard let new = transaction.view.service(old.id) else { continue }
      if new.deleting, !old.deleting { try refuse("prune service \(old.spec.name)", in: base) }
      let constraints = [old, new].map { Set($0.spec.task.placement.constraints) }
      if new.dataMounts != old.dataMounts || constraints[0] != constraints[1] {
        try refuse("change the mounts or constraints of service \(old.spec.name)", in: base)
      }
    }
  }
}

extension ClusterService {
  fileprivate var dataMounts: [Mount] {
    spec.task.meaning.container.mounts.filter { $0.kind == .volume || $0.dataPath != nil }
  }
}

package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

extension StoreView {
  /// Whether the record is an anonymous volume that its service has declared a cache.
  package func isCache(_ record: ClusterVolume) -> Bool {
    record.owner.flatMap { service(named: $0.serviceName) }?.spec.disposes(of: record) == true
  }
}

/// The rules for the anonymous volumes of a service with `disposable: true`. Pure.
package enum DisposableVolumes {
  /// Why the record can have neither a backup nor a standby, or nil.
  package static func obstacleToProtection(of record: ClusterVolume, in view: StoreView) -> String? {
    guard view.isCache(record), let service = record.owner?.serviceName else { return nil }
    return "it is a cache of \(service); remove 'disposable' from that service first"
  }

  /// - Throws: `failedPrecondition` if a service becomes disposable although `volume update` protects one of its
  ///   caches.
  static func requireUnprotected(_ ids: [ServiceID], in transaction: StoreTransaction) throws(WarrenError) {
    for spec in ids.compactMap(transaction.view.service).map(\.spec) where spec.isDisposable {
      for record in DataBindings(transaction.view).anonymousVolumes(ofService: spec.name) where !record.isRetired {
        let hasStandby = record.standby != nil && record.standby != record.declaredStandby
        guard hasStandby || record.backup.map({ $0.method != .off }) == true else { continue }
        throw WarrenError(
          .failedPrecondition,
          "\(spec.name) cannot be disposable, because its volume \(record.name) was given a "
            + "\(hasStandby ? "standby" : "backup"); nothing was changed; to end that, run: "
            + "warren volume update \(record.name) \(hasStandby ? "--no-standby" : "--backup-default")")
      }
    }
  }

  /// Sends the caches that a slot has left behind to the trash, once a task of that slot runs without them.
  /// - Parameter changed: the records that the task's report changes otherwise.
  /// - Returns: all records to store, in this order.
  static func trashingLeftovers(
    after report: TaskStatus, of task: ClusterTask, changed: [ClusterVolume], in view: StoreView
  ) -> [ClusterVolume] {
    guard let service = view.service(task.serviceID), service.spec.isDisposable, task.slot > 0, !task.isOneOff,
      !task.isStep, task.isMeantToRun, report.state == .running, task.status.state != .running
    else { return changed }
    let mounted = Set(task.allVolumes(imageVolumes: report.bounded.anonymousVolumes).map(\.volumeID))
    let named = Set(view.services.flatMap(\.volumeSources).map { $0.lowercased() })
    let stored = DataBindings(view).anonymousVolumes(ofService: service.spec.name)
    let leftovers = stored.map { record in changed.first { $0.id == record.id } ?? record }.filter {
      $0.owner?.slot == task.slot && $0.disposal == nil && $0.standby == nil && !mounted.contains($0.id)
        && !named.contains($0.name.lowercased())
    }
    let trashed = leftovers.map { leftover in
      var record = leftover
      record.owner?.isRenewed = true
      record.disposal = .trash
      return record
    }
    return trashed + changed.filter { record in !trashed.contains { $0.id == record.id } }
  }
}

package import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Stores changes of `ClusterVolume.shared`. Pure.
package enum SharedRecords {
  /// Stores the record, and updates the bindings of its tasks. No container is replaced for that, unless it is still
  /// waiting for a mount that has changed.
  static func put(_ record: ClusterVolume, in transaction: inout StoreTransaction) throws {
    guard record != transaction.view.volume(record.id) else { return }
    try transaction.put(record)
    for old in transaction.view.tasks(using: [record]) {
      guard let node = old.nodeID else { continue }
      var task = old
      for list in [\ClusterTask.volumes, \.paths] {
        for index in task[keyPath: list].indices where task[keyPath: list][index].volumeID == record.id {
          task[keyPath: list][index].followSharing(of: record, service: old.serviceName, node: node)
        }
      }
      if task != old { try transaction.put(task) }
    }
  }

  /// Gives a network volume a node while it has a standby, because a lease is held by one node. Only single writers are
  /// tied to that node. Without a standby, all tasks mount the volume anywhere.
  static func alignNetworkVolumes(in transaction: inout StoreTransaction) throws {
    let volumes = transaction.view.volumes.filter { $0.options.isShared && ($0.standby != nil || $0.shared != nil) }
    if volumes.isEmpty { return }
    let graph = DataGraph(transaction.view)
    for var volume in volumes {
      guard volume.standby != nil else {
        volume.shared = nil
        volume.nodeID = nil
        try put(volume, in: &transaction)
        continue
      }
      let users = graph.users.filter { $0.uses.contains { $0.record.id == volume.id } }
      let spread = users.filter { user in
        user.service.dataSlots != 1...1 || !user.uses.contains { $0.record.id == volume.id && $0.writes }
      }
      volume.shared = volume.shared ?? SharedStorage()
      volume.shared?.spreadUsers = Set(spread.map { $0.service.spec.name.lowercased() })
      let writers = transaction.view.tasks(using: [volume]).filter {
        $0.isMeantToRun && !volume.isSpread(for: $0.serviceName)
      }
      volume.nodeID = volume.nodeID ?? writers.compactMap(\.nodeID).min()
      try put(volume, in: &transaction)
    }
  }

  /// The line or the command that lets the writers survive their node.
  package static func standbyAdvice(for record: ClusterVolume, _ service: ClusterService) -> String {
    let cure =
      service.spec.stack == nil
      ? "warren volume update \(record.argument) --standby --failover auto"
      : "give it 'x-warren: {standby: {failover: auto}}'"
    return "to move it safely, \(cure)"
  }
}

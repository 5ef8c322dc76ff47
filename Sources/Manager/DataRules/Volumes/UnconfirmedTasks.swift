package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// The tasks that are not replaced only because their node, which is down, may still run them. Pure.
package enum UnconfirmedTasks {
  /// Whether the task's replacement would start elsewhere, if the task were known to have ended.
  package static func isAwaited(_ task: ClusterTask, in view: StoreView) -> Bool {
    guard view.isOnDownNode(task), task.isPlaced, !task.status.state.isTerminal,
      let service = view.service(task.serviceID)
    else { return false }
    if task.isStep { return true }
    let ties = view.ties(of: task).holding(against: .loss)
    guard ties.isEmpty else {
      // With a standby, a failover ends the wait.
      let records = ties.compactMap(\.data).compactMap { view.volume($0.volumeID) }
      return task.run == nil && ties.allSatisfy(\.isSharedData) && records.allSatisfy { $0.standby == nil }
    }
    return task.mustRunAlone(in: service.spec, isAwaited: view.services.awaitCompletion(of: service.spec.name))
  }

  /// A deletion would forget such a task, and the next deploy would then start it a second time.
  package static func requireNone(toDelete services: [ClusterService], in view: StoreView) throws(WarrenError) {
    let tasks = services.map(\.id).flatMap(view.tasksAndRuns)
    guard let task = tasks.first(where: { isAwaited($0, in: view) }), let node = task.nodeID else { return }
    throw WarrenError(
      .failedPrecondition,
      "nothing was deleted; \(task.displayName) must not run twice, and may still run on node \(node), which is down; "
        + "if that machine is off, run 'warren task stop \(task.id)' first")
  }

  /// Takes the operator's word that the task has ended. The last writer of shared storage takes its group along.
  package static func giveUp(_ task: ClusterTask, now: Timestamp, in transaction: inout StoreTransaction) throws {
    try VolumeRecords.stop([task], now: now, in: &transaction)
    let view = transaction.view
    let shared = task.volumeIDs.compactMap(view.volume).filter { $0.shared != nil && $0.nodeID == task.nodeID }
    guard let record = shared.first(where: { !$0.isSpread(for: task.serviceName) }) else { return }
    let group = WriterGroup(of: record, graph: DataGraph(view), in: view)
    if view.tasks(using: group.records).contains(where: { $0.nodeID == task.nodeID && $0.writesSharedVolume }) {
      return
    }
    guard let target = group.candidates().first else {
      throw WarrenError(
        .failedPrecondition,
        "\(task.displayName) was not given up; no other node has the file system of \(record.name) mounted and can "
          + "run its services; see: warren status")
    }
    try group.move(to: target, now: now, in: &transaction)
  }
}

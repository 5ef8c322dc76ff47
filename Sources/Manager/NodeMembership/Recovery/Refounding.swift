package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration
import Raft

/// Computes the state with which a cluster restarts under a single manager, from that manager's log or from a backup.
///
/// The cluster keeps its CA, tokens, services, secrets and workers. The manager founds a new Raft group whose member
/// IDs are higher than all earlier ones, so every node that knows of the new group ignores the old managers.
package struct Refounding: Sendable, Equatable {
  /// The manager that founds the new group.
  package var manager: NodeID
  /// Whether that manager runs containers. If not, its tasks are removed.
  package var runsContainers: Bool
  package var now: Timestamp
  /// When the backup was made; nil if the state comes from the manager's own log.
  package var backup: Timestamp?

  /// How far the log index is advanced, to get past any entries that the old cluster wrote after this state. Object
  /// versions are log indexes, so an index must never be reused.
  private static let gap: LogIndex = 1_000_000

  package init(manager: NodeID, runsContainers: Bool, now: Timestamp, backup: Timestamp? = nil) {
    self.manager = manager
    self.runsContainers = runsContainers
    self.now = now
    self.backup = backup
  }

  /// Returns the founder's member ID, which must exceed all earlier IDs, even those assigned after this state was
  /// saved. It is therefore the current time, or a value above every known ID if the clock is behind. The unit is
  /// milliseconds, so that of two groups founded in the same second the later one still wins. Earlier versions used
  /// seconds, which give lower IDs.
  package func founder(of view: StoreView) -> UInt64 {
    let known = view.nodes.map(\.memberID).max() ?? 0
    let least = max(known, view.cluster?.lastMemberID ?? 0, view.cluster?.founder ?? 0) + 1000
    return max(least, UInt64(clamping: now.nanosecondsSinceEpoch / 1_000_000))
  }

  /// Returns the other managers, which the new Raft group leaves out.
  package func givenUp(in view: StoreView) -> [ClusterNode] {
    view.nodes.filter { $0.id != manager && $0.holdsLog }.sorted(on: \.id)
  }

  /// - Throws: `dataLoss` when the state is not that of a cluster.
  package func callAsFunction(_ before: StoreView) throws(WarrenError) -> StoreView {
    guard var cluster = before.cluster else {
      throw WarrenError(
        .dataLoss, "there is no cluster in the state; take a newer backup, or make a cluster with: warren cluster init")
    }
    let number = founder(of: before)
    let others = givenUp(in: before)
    var view = before
    view.index += Self.gap
    cluster.formerManagers += others.filter { $0.memberID != 0 }.map {
      Cluster.FormerManager(node: $0.id, memberID: $0.memberID, raftAddress: $0.raftAddress)
    }
    if var own = before.node(manager) {
      if backup != nil {
        // The restore may run on a different machine that has taken this node's name. List the old machine as a former
        // manager, so that it is rejected if it comes back.
        if own.memberID != 0 {
          cluster.formerManagers.append(
            Cluster.FormerManager(node: own.id, memberID: own.memberID, raftAddress: own.raftAddress))
        }
        (own.keys, own.keysSince) = ([], now)
      }
      own.roles = runsContainers ? [.manager, .worker] : [.manager]
      own.memberID = number
      // A pending removal is cancelled, because this is now the only manager.
      (own.leaving, own.forced) = (false, false)
      view.rewrite(own)
    }
    for node in others { view.remove(node) }
    (cluster.founder, cluster.lastMemberID) = (number, number)
    if let backup {
      // If a worker has renewed its keys since the previous restore, only keys issued after this backup are unknown. A
      // worker that has been offline since that restore may still have an older certificate, so leave it unchanged.
      let earlier = cluster.restoration
      for var node in view.nodes where node.keysSince != nil && node.keysSince == earlier?.at {
        node.keysSince = backup
        view.rewrite(node)
      }
      cluster.restoration = Cluster.Restoration(from: min(backup, earlier?.from ?? backup), at: now)
    }
    cluster.dataRecovery = dataRecovery(of: view)
    cluster.verifiesData = mayHaveData(view)
    view.rewrite(cluster)
    endOperations(in: &view)
    forgetDueRuns(in: &view)
    // A task's volumes may have been moved or replaced since the backup, so its node must not start the task on the old
    // directories.
    for var task in view.tasks where cluster.verifiesData && !task.status.state.isTerminal {
      let hasVolumes = !task.volumeIDs.isEmpty
      guard hasVolumes || task.isPlaced && mayHaveStartedSinceBackup(task) else { continue }
      task.awaitsVerification = true
      view.rewrite(task)
    }
    // Drop pending tasks. Such a task may have been placed on a node since the backup, and that node's reports would be
    // refused if the task were now placed elsewhere.
    for task in view.tasks where task.status.state == .pending && task.nodeID == nil { view.remove(task) }
    // Remove the tasks of nodes that are gone, because no worker is left to report that they have stopped.
    for var task in view.tasks {
      guard let node = task.nodeID else { continue }
      let hasLostItsWorker = node == manager && !runsContainers
      guard view.node(node) == nil || hasLostItsWorker else { continue }
      if task.isDone {
        task.nodeID = nil
        view.rewrite(task)
      } else {
        view.remove(task)
      }
    }
    return view
  }

  /// Whether any node may hold data. A task that may have started since the backup counts: its image may have a VOLUME.
  private func mayHaveData(_ view: StoreView) -> Bool {
    let usesVolumes = !view.volumes.isEmpty || view.services.contains { !$0.volumeSources.isEmpty }
    return usesVolumes || view.tasks.contains { $0.isMeantToRun && mayHaveStartedSinceBackup($0) }
  }

  private func mayHaveStartedSinceBackup(_ task: ClusterTask) -> Bool { backup != nil && task.status.state < .starting }

  /// Decides which workers must report their data. A restore from a backup waits for all workers. A recovery from a
  /// manager's own log, which is nearly current, waits only for the workers that an unfinished restore still awaits.
  private func dataRecovery(of view: StoreView) -> DataRecovery {
    let workers = Set(view.dataNodes.map(\.id))
    let changes = view.tasks.map(\.meta) + view.services.map(\.meta) + view.volumes.map(\.meta) + view.nodes.map(\.meta)
    var recovery = DataRecovery(since: backup ?? changes.map(\.updatedAt).max() ?? now)
    if let unfinished = view.cluster?.dataRecovery, !workers.isSubset(of: unfinished.answered) {
      recovery.since = min(recovery.since, unfinished.since)
      recovery.awaited = unfinished.awaited.intersection(workers)
      if backup == nil { recovery.chosen = unfinished.chosen }
    }
    if backup != nil { recovery.awaited = workers }
    return recovery
  }

  /// Drops the one-off and scheduled runs that had not started in this state, because they may have run since.
  private func forgetDueRuns(in view: inout StoreView) {
    for task in view.tasks where task.run != nil && task.status.state <= .assigned { view.remove(task) }
    for var service in view.services where service.scheduleState.nextRunAt != nil {
      service.scheduleState.nextRunAt = nil
      view.rewrite(service)
    }
  }

  /// Fails all unfinished operations. The disks may be newer than this state, so a directory that an operation would
  /// delete may be the only copy by now.
  private func endOperations(in view: inout StoreView) {
    for var operation in view.operations where !operation.isFinished {
      let reason = "the \(operation.title) was ended by the recovery of the cluster; repeat it if it is still wanted"
      operation.state = .failed
      operation.failure = ClusterOperation.Failure(WarrenError(.failedPrecondition, reason))
      view.rewrite(operation)
    }
    for var group in view.standbyGroups where group.move != nil || group.promotion != nil || group.commits != nil {
      group.promotion = nil
      // The primary may have gone on alone since this state was saved.
      group.commits = nil
      if group.move == nil { view.rewrite(group) } else { view.remove(group) }
    }
    for var stack in view.stacks where stack.deleting {
      stack.deleting = false
      view.rewrite(stack)
    }
  }
}

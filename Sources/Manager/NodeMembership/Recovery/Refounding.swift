package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration
import Raft

/// What becomes of a cluster's state when the cluster goes on under one manager without the others, from what that one
/// has or from a backup. Pure.
///
/// The cluster stays what it is: its authority, tokens, services, secrets and workers. Its managers are a new group,
/// with member numbers that are higher than any before: so whatever the old ones remember, sign or vote counts no more
/// with anybody who has heard of the new group.
package struct Refounding: Sendable, Equatable {
  /// The manager that the new group begins with.
  package var manager: NodeID
  /// Whether it runs containers: its tasks are forgotten otherwise.
  package var runsContainers: Bool
  package var now: Timestamp
  /// When the backup was made; nil when it is the manager's own state.
  package var backup: Timestamp?

  /// Entries that may have been written after those in the state. Versions of objects are numbers of entries: none is
  /// to mean two things.
  private static let gap: LogIndex = 1_000_000

  package init(manager: NodeID, runsContainers: Bool, now: Timestamp, backup: Timestamp? = nil) {
    self.manager = manager
    self.runsContainers = runsContainers
    self.now = now
    self.backup = backup
  }

  /// The number of the new group's first member: the time, since nobody knows which numbers were given after the state
  /// that is left was written; more than any known one, should the clock be wrong. In milliseconds, so that of two
  /// groups that are founded at once one has the higher number and fences the other. Earlier versions took seconds,
  /// which are fewer.
  package func founder(of view: StoreView) -> UInt64 {
    let known = view.nodes.map(\.memberID).max() ?? 0
    let least = max(known, view.cluster?.lastMemberID ?? 0, view.cluster?.founder ?? 0) + 1000
    return max(least, UInt64(clamping: now.nanosecondsSinceEpoch / 1_000_000))
  }

  /// The managers that it goes on without.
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
        // Another machine may come back under this name: it is not the one that goes on.
        if own.memberID != 0 {
          cluster.formerManagers.append(
            Cluster.FormerManager(node: own.id, memberID: own.memberID, raftAddress: own.raftAddress))
        }
        (own.keys, own.keysSince) = ([], now)
      }
      own.roles = runsContainers ? [.manager, .worker] : [.manager]
      own.memberID = number
      // Whatever was to become of it, there is no other now.
      (own.leaving, own.forced) = (false, false)
      view.rewrite(own)
    }
    for node in others { view.remove(node) }
    (cluster.founder, cluster.lastMemberID) = (number, number)
    if let backup {
      // Workers that were away since an earlier restoration may have their certificate from before that one. Of the
      // others the backup knows all keys but those that are newer than it.
      let earlier = cluster.restoration
      for var node in view.nodes where node.keysSince != nil && node.keysSince == earlier?.at {
        node.keysSince = backup
        view.rewrite(node)
      }
      cluster.restoration = Cluster.Restoration(from: min(backup, earlier?.from ?? backup), at: now)
    }
    cluster.dataRecovery = dataRecovery(of: view)
    // The image of a task that had not started may have a VOLUME.
    cluster.verifiesData =
      !view.volumes.isEmpty || view.services.contains { !$0.volumeSources.isEmpty }
      || backup != nil && view.tasks.contains { $0.isMeantToRun && $0.status.state < .starting }
    view.rewrite(cluster)
    endOperations(in: &view)
    forgetDueRuns(in: &view)
    // Their volumes may have been moved or replaced since, and a node must not start them on the old directories.
    for var task in view.tasks where cluster.verifiesData && !task.status.state.isTerminal {
      guard !task.volumeIDs.isEmpty || backup != nil && task.isPlaced && task.status.state < .starting else { continue }
      task.awaitsVerification = true
      view.rewrite(task)
    }
    // It may have been placed since. If it were placed elsewhere now, its real node's reports would all be refused.
    for task in view.tasks where task.status.state == .pending && task.nodeID == nil { view.remove(task) }
    // Nobody is left who could say that they have stopped.
    for var task in view.tasks {
      guard let node = task.nodeID, view.node(node) == nil || node == manager && !runsContainers else { continue }
      if task.isDone {
        task.nodeID = nil
        view.rewrite(task)
      } else {
        view.remove(task)
      }
    }
    return view
  }

  /// Tasks wait for the workers only after a backup. A manager's own state is at most moments older than their disks.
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

  /// What was still to run in this state may have run since.
  private func forgetDueRuns(in view: inout StoreView) {
    for task in view.tasks where task.run != nil && task.status.state <= .assigned { view.remove(task) }
    for var service in view.services where service.scheduleState.nextRunAt != nil {
      service.scheduleState.nextRunAt = nil
      view.rewrite(service)
    }
  }

  /// The disks may be newer than this state: a directory that an operation would delete may be the only copy by now.
  private func endOperations(in view: inout StoreView) {
    for var operation in view.operations where !operation.isFinished {
      let reason = "the \(operation.title) was ended by the recovery of the cluster; repeat it if it is still wanted"
      operation.state = .failed
      operation.failure = ClusterOperation.Failure(WarrenError(.failedPrecondition, reason))
      view.rewrite(operation)
    }
    for var group in view.standbyGroups where group.move != nil || group.promotion != nil {
      group.promotion = nil
      if group.move == nil { view.rewrite(group) } else { view.remove(group) }
    }
    for var stack in view.stacks where stack.deleting {
      stack.deleting = false
      view.rewrite(stack)
    }
  }
}

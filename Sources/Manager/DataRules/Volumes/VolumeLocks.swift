package import ClusterModel
package import ClusterStore
import ManagerCore

extension ClusterStore {
  /// Runs `body` with the volumes locked and their users stopped. The users start again however `body` ends.
  ///
  /// This suits work that lasts only as long as a client's call. Only the last transaction of `body` changes where the
  /// data is, so a failure or the loss of the leader leaves the volumes as they were.
  /// - Parameters:
  ///   - action: a phrase for messages, such as `moved to n2`.
  ///   - choose: finds the volumes, in the transaction that locks them.
  ///   - body: gets the volumes as they are once their users have stopped.
  func withLockedVolumes(
    _ action: String, in term: UInt64, choose: @Sendable (StoreView) throws -> [ClusterVolume],
    _ body: ([ClusterVolume]) async throws -> Void
  ) async throws {
    let prefix = VolumeID.random().rawValue
    let unlock = { await Task { await self.unlockVolumes { $0.dataID.hasPrefix(prefix) } }.value }
    do {
      let ids = try await update { transaction in
        let volumes = try choose(transaction.view)
        try VolumeLocks.lock(volumes, action: action, prefix: prefix, term: term, now: now(), in: &transaction)
        return volumes.map(\.id)
      }
      try await body(try await stoppedVolumes(ids, lockedWith: prefix))
    } catch {
      await unlock()
      throw error
    }
    await unlock()
  }

  /// Waits until no task uses the locked volumes, and returns them.
  func stoppedVolumes(_ ids: [VolumeID], lockedWith prefix: String) async throws -> [ClusterVolume] {
    _ = await until([.task]) {
      VolumeLocks.tasksToStop(for: ids.compactMap($0.volume), in: $0).isEmpty
    }
    try Task.checkCancellation()
    let view = view
    let volumes = ids.compactMap(view.volume).filter { $0.transfer?.dataID.hasPrefix(prefix) == true }
    guard volumes.count == ids.count, VolumeLocks.tasksToStop(for: volumes, in: view).isEmpty else {
      throw ClusterVolume.lockLost
    }
    return volumes
  }

  /// Retries for a minute. If unlocking still fails, this manager has lost its quorum, and the next leader unlocks.
  func unlockVolumes(where isOver: @Sendable (ClusterVolume.Transfer) -> Bool) async {
    for _ in 0..<60 {
      do { return try await update { try $0.unlockVolumes(where: isOver) } } catch {
        guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
      }
    }
  }
}

/// Keeps tasks from using volumes while those volumes are being copied.
package enum VolumeLocks {
  /// Stops the tasks that use the volumes, and keeps new tasks that need them from being placed.
  /// - Parameter prefix: identifies the lock. Copies are written to directories whose names start with it.
  package static func lock(
    _ volumes: [ClusterVolume], action: String, prefix: String, term: UInt64, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    try requireNoRun(using: volumes, toBe: action, in: transaction.view)
    for (index, var volume) in volumes.enumerated() {
      try volume.requireUnlocked()
      volume.transfer = ClusterVolume.Transfer(action: action, dataID: "\(prefix)\(index)", term: term)
      try transaction.put(volume)
    }
    for task in transaction.view.tasks(using: volumes) where task.status.isStopped { try transaction.check(task) }
    let locked = volumes.map(\.id).compactMap(transaction.view.volume)
    try VolumeRecords.stop(tasksToStop(for: locked, in: transaction.view), now: now, in: &transaction)
  }

  /// Switches a locked volume to the copy that was made under this lock.
  static func switchToCopy(
    of locked: ClusterVolume, on node: NodeID, hasData: Bool = true, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    guard let volume = transaction.view.volume(locked.id), let transfer = volume.transfer, transfer == locked.transfer
    else { throw ClusterVolume.lockLost }
    try Rebinding(because: .copy, now: now).repoint(
      volume, to: transfer.dataID, on: node, hasData: hasData, in: &transaction)
    if let group = transaction.view.standbyGroup(of: locked.id) {
      try StandbyGroups.swapRoles(of: group.id, to: node, in: &transaction)
    }
  }

  static func run(using volumes: [ClusterVolume], in view: StoreView) -> ClusterTask? {
    view.tasks(using: volumes).first { $0.run != nil && $0.isMeantToRun }
  }

  package static func requireNoRun(
    using volumes: [ClusterVolume], toBe action: String, in view: StoreView
  ) throws(WarrenError) {
    guard let run = run(using: volumes, in: view) else { return }
    throw WarrenError(
      .failedPrecondition,
      "the volume cannot be \(action) now; a run of \(run.serviceName) uses it, and would not be repeated; "
        + "wait for its end, or use 'warren task stop \(run.id)'")
  }

  /// The tasks that must be shut down for the lock. An export skips a task that the operator has already stopped, so
  /// that its container's files are preserved. The lock prevents that task from starting.
  fileprivate static func tasksToStop(for locked: [ClusterVolume], in view: StoreView) -> [ClusterTask] {
    let onlyReads = locked.allSatisfy { $0.transfer?.action == ExportStop.action }
    return view.tasks(using: locked).filter {
      !(onlyReads && $0.status.isStopped && view.service($0.serviceID)?.appliedControl.isStopped == true)
    }
  }
}

extension ClusterVolume {
  fileprivate static let lockLost = WarrenError(.unavailable, "the leader changed; the volume is as it was; try again")
}

import ClusterModel
import ClusterStore
import Logging
package import ManagerCore
import Orchestration

/// The leader's loops that maintain volume records. They check the records against the nodes after a restore, and
/// remove discarded volumes.
package struct DataUpkeep: Sendable {
  let context: OperationContext
  let loops: LoopContext

  package init(context: OperationContext, loops: LoopContext) {
    self.context = context
    self.loops = loops
  }

  /// How long verification waits for another worker to connect. A worker that cannot reach a manager retries at least
  /// every 8 s.
  static let nodeWait = Duration.seconds(20)
  private static let retryDelay = Duration.seconds(1)

  private var store: ClusterStore { context.store }

  package func run() async {
    // Verification retries quickly, because tasks wait for it.
    let verification = LeaderLoop("verify-data", in: loops, retryDelay: Self.retryDelay)
    let disposal = LeaderLoop("dispose-of-data", in: loops)
    await withDiscardingTaskGroup { group in
      group.addTask { await verification.run(wakingOn: .matching { $0.changesReadyNodes }, verify) }
      group.addTask { await disposal.run(wakingOn: .matching { $0.asksForDisposal }, dispose) }
    }
  }

  private func verify() async throws -> LeaderLoop.Next {
    if store.view.cluster?.verifiesData == true { try await awaitWorkers() }
    if Self.needsSurvey(store.view, isConnected: context.nodes.isConnected) {
      let paths = RecoveryPass.pathsToSurvey(in: store.view)
      let survey = await context.nodes.survey(paths: paths, in: store.view, clock: context.clock)
      let pass = RecoveryPass(survey: survey, now: store.now(), in: store.view)
      for step in pass.steps(in: store.view) {
        do {
          let findings = try await context.update { try pass.perform(step, in: &$0) }
          for finding in findings { loops.logger.notice("data.found", metadata: ["finding": "\(finding.text)"]) }
        } catch let error as WarrenError where error.code == .alreadyExists {
          // Log the error instead of retrying: a retry would fail again, and block every task that has data. The
          // directory stays listed as unknown.
          loops.logger.warning("data.not-recorded", metadata: ["reason": "\(error)"])
        }
      }
    }
    guard store.view.cluster?.dataRecovery != nil else { return .done }
    while try await !context.update({ try RecoveryPass.releaseTasks(in: &$0) }) {}
    // Poll: a worker that the restored backup already lists as ready causes no store event when it connects.
    return store.view.unaskedNodes.contains { $0.state == .ready } ? .again(after: Self.retryDelay) : .done
  }

  /// Returns when all workers are connected, or when no new worker has connected for `nodeWait`. Waits indefinitely for
  /// the first worker: nothing can run without a worker, and workers may first need the new manager's address.
  private func awaitWorkers() async throws {
    var most = 0
    var quiet = Duration.zero
    while quiet < Self.nodeWait {
      let workers = store.view.nodes.filter { $0.isWorker }
      let connected = workers.count { context.nodes.isConnected($0.id) }
      if connected == workers.count { return }
      quiet = connected > most || connected == 0 ? .zero : quiet + OperationContext.pollInterval
      most = max(most, connected)
      try await context.pause()
    }
  }

  /// Removes discarded volumes: first the data, then the record. If the leader changes in between, the next leader
  /// still finds the record and removes it.
  private func dispose() async throws -> LeaderLoop.Next {
    try await context.update { try Self.keepRolledBackVolumes(in: &$0) }
    let view = store.view
    var isDone = true
    for volume in view.volumes where volume.disposal != nil {
      guard Self.isDisposable(volume, in: view), await context.nodes.dispose(of: volume, in: view, now: store.now())
      else {
        isDone = false
        continue
      }
      try await context.update { transaction in
        guard let current = transaction.view.volume(volume.id), current.dataID == volume.dataID else { return }
        try VolumeRecords.discard(current, now: store.now(), in: &transaction)
      }
    }
    return isDone ? .done : .again(after: Self.retryDelay)
  }
}

extension DataUpkeep {
  /// Keeps an anonymous volume that an update was going to replace, if the update was rolled back and a task mounts it.
  static func keepRolledBackVolumes(in transaction: inout StoreTransaction) throws {
    for var volume in transaction.view.volumes where volume.disposal != nil {
      let view = transaction.view
      guard let owner = volume.owner, owner.isRenewed, let node = volume.nodeID,
        let service = view.service(named: owner.serviceName), service.rollout?.kind == .rollback, !service.isRolling,
        view.tasks(using: [volume]).contains(where: { $0.isMeantToRun && $0.serviceID == service.id && !$0.isOneOff })
      else { continue }
      volume.owner?.isRenewed = false
      volume.owner?.isSuperseded = DataBindings(view)[.anonymous(owner, on: node)] != nil
      volume.disposal = nil
      try transaction.put(volume)
    }
  }

  /// Whether the volume can be disposed of now. After a restore this waits for the nodes' reports, since the volume may
  /// have been undeleted after the backup.
  static func isDisposable(_ volume: ClusterVolume, in view: StoreView) -> Bool {
    view.cluster?.verifiesData != true && !view.isAwaited(volume.nodeID) && volume.transfer == nil
      && view.volumeUsers()[volume.id] == nil
  }

  static func needsSurvey(_ view: StoreView, isConnected: (NodeID) -> Bool) -> Bool {
    let unasked = view.unaskedNodes.map(\.id)
    return view.cluster?.verifiesData == true || unasked.contains(where: isConnected)
      || !view.awaitedNodes.allSatisfy(unasked.contains)
      || view.volumes.contains { $0.hold == .lost && $0.nodeID.map(isConnected) == true }
  }
}

extension StoreChange {
  fileprivate var changesReadyNodes: Bool {
    guard case .node(let old, let new) = self else { return false }
    return new?.isWorker != old?.isWorker || new?.state == .ready && old?.state != .ready
  }

  fileprivate var asksForDisposal: Bool {
    guard case .volume(_, let new) = self else { return false }
    return new?.disposal != nil
  }
}

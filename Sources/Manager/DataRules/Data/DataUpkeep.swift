import ClusterModel
import ClusterStore
import Logging
package import ManagerCore
import Orchestration

/// The leader's loops for the records of data: adoption after an upgrade, verification after a restore, and the
/// disposal of volumes that were given up.
package struct DataUpkeep: Sendable {
  let context: OperationContext
  let loops: LoopContext

  package init(context: OperationContext, loops: LoopContext) {
    self.context = context
    self.loops = loops
  }

  /// After a restore. A worker that has lost its managers tries again at least every 8 s.
  static let nodeWait = Duration.seconds(20)
  private static let retryDelay = Duration.seconds(1)

  private var store: ClusterStore { context.store }

  /// Until cancelled.
  package func run() async {
    // Tasks wait for it.
    let verification = LeaderLoop("verify-data", in: loops, retryDelay: Self.retryDelay)
    let adoption = LeaderLoop("adopt-data", in: loops)
    let disposal = LeaderLoop("dispose-of-data", in: loops)
    await withDiscardingTaskGroup { group in
      group.addTask { await adoption.run(wakingOn: .matching(\.changesFeatureLevel), adopt) }
      group.addTask { await verification.run(wakingOn: .matching(\.bringsNodeBack), verify) }
      group.addTask { await disposal.run(wakingOn: .matching(\.asksForDisposal), dispose) }
    }
  }

  /// One transaction for each service, because each may hold all of its tasks.
  private func adopt() async throws -> LeaderLoop.Next {
    let view = store.view
    guard view.supports(.dataRecords) else { return .done }
    for id in Self.servicesToAdopt(in: view) {
      try await context.update { try DataAdoption.adoptData(of: id, in: &$0) }
    }
    for volume in view.volumes where volume.usedAt == nil && volume.hasData && volume.origin == nil {
      try await context.update { try DataAdoption.adoptCopy(volume.id, in: &$0) }
    }
    return .done
  }

  private func verify() async throws -> LeaderLoop.Next {
    guard let cluster = store.view.cluster,
      cluster.verifiesData || cluster.restoration != nil || store.view.volumes.contains(where: { $0.hold == .lost })
    else { return .done }
    if cluster.verifiesData { try await awaitWorkers() }
    let paths = Self.pathsToVerify(in: store.view)
    let survey = await context.nodes.survey(paths: paths, in: store.view, clock: context.clock)
    let repair = RecordRepair(
      survey: survey, now: store.now(), occasion: cluster.verifiesData ? .restore : .returnOfNode)
    for subject in Self.subjectsOfRepair(in: store.view) {
      for finding in try await context.update({ try repair.repair(subject, in: &$0) }) {
        loops.logger.notice("data.found", metadata: ["finding": "\(finding.text)"])
      }
    }
    while try await !context.update({ try Self.endVerification(in: &$0) }) {}
    return .done
  }

  /// Returns when all workers are connected, or none has come for a while. The first may take any time, since each
  /// may have to be told the new manager's address, and nothing can start without one.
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

  /// The data goes first, so that a leader that is lost in between leaves only a record to remove.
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
  static func servicesToAdopt(in view: StoreView) -> [ServiceID] {
    let unmarked = view.volumes.filter { $0.lastUsers.isEmpty && $0.hasData }
    let owners = Set(unmarked.compactMap { $0.owner?.serviceID })
    return view.services.filter { service in
      let hasUnrecorded = view.tasks(ofService: service.id).contains {
        $0.paths.isEmpty && !$0.spec.writtenPaths.isEmpty
      }
      return hasUnrecorded || !service.pins.isEmpty || owners.contains(service.id)
        || !unmarked.isEmpty && !service.volumeSources.isEmpty
    }.map(\.id).sorted()
  }

  /// A rollback can leave a task running with a volume that was to be renewed. That stays its data.
  static func keepRolledBackVolumes(in transaction: inout StoreTransaction) throws {
    for var volume in transaction.view.volumes where volume.disposal != nil {
      let view = transaction.view
      guard let owner = volume.owner, owner.isRenewed, let node = volume.nodeID,
        let service = view.service(named: owner.serviceName), service.rollout?.kind == .rollback, !service.isRolling,
        view.tasks(using: [volume]).contains(where: { $0.isMeantToRun && $0.serviceID == service.id && !$0.isOneOff })
      else { continue }
      volume.owner?.isRenewed = false
      volume.owner?.isSuperseded = view.volumes.contains { $0.isCurrent(for: owner, on: node) }
      volume.disposal = nil
      try transaction.put(volume)
    }
  }

  /// After a restore the nodes are asked first, because the volume may have been undeleted since the backup.
  static func isDisposable(_ volume: ClusterVolume, in view: StoreView) -> Bool {
    view.cluster?.verifiesData != true && volume.transfer == nil && view.volumeUsers()[volume.id] == nil
  }

  /// A node notes neither the device of a volume with `o=bind`, nor a path that only `backup restore` has filled.
  static func pathsToVerify(in view: StoreView) -> Set<String> { Set(view.volumes.compactMap(\.hostPath)) }

  static func subjectsOfRepair(in view: StoreView) -> [RecordRepair.Subject] {
    var subjects = view.volumes.map(\.id).sorted().map(RecordRepair.Subject.volume)
    subjects += view.services.map(\.id).sorted().map(RecordRepair.Subject.service)
    let owners = Set(view.volumes.compactMap { $0.owner?.serviceName.lowercased() })
    subjects += owners.filter { view.service(named: $0) == nil }.sorted().map(RecordRepair.Subject.deletedService)
    subjects += view.volumes.filter(\.isPath).map(\.id).sorted().map(RecordRepair.Subject.path)
    return subjects + [.rest]
  }

  /// Lets the tasks start that have waited for it, as many as fit one log entry.
  /// - Returns: false when more are left.
  static func endVerification(in transaction: inout StoreTransaction) throws -> Bool {
    var budget = TransactionBudget()
    for var task in transaction.view.tasks where task.awaitsVerification {
      guard budget.take(task) else { return false }
      task.awaitsVerification = false
      try transaction.put(task)
    }
    guard var cluster = transaction.view.cluster else { return true }
    cluster.verifiesData = false
    try transaction.put(cluster)
    return true
  }
}

extension StoreChange {
  fileprivate var bringsNodeBack: Bool {
    guard case .node(let old, let new) = self else { return false }
    return new?.state == .ready && old?.state != .ready
  }

  fileprivate var asksForDisposal: Bool {
    guard case .volume(_, let new) = self else { return false }
    return new?.disposal != nil
  }
}

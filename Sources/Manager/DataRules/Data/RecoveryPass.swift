import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Updates the store from the nodes' reports of their disks, after a restore or the return of a lost node. Pure.
struct RecoveryPass {
  /// A unit of the pass. Each step fits one log entry, and the next leader can safely repeat it.
  enum Step {
    case record(VolumeID)
    case note(NoteMerge.Candidate)
    case service(ServiceID)
    case end
  }

  private let survey: DataSurvey
  private let now: Timestamp
  private let merge: NoteMerge?

  init(survey: DataSurvey, now: Timestamp, in view: StoreView) {
    self.survey = survey
    self.now = now
    merge = view.cluster?.dataRecovery.map { NoteMerge(survey: survey, recovery: $0, now: now) }
  }

  /// The host paths of all records. Nodes must be asked about each path by name, because a node does not report a path
  /// that `backup restore` wrote and no task has mounted.
  static func pathsToSurvey(in view: StoreView) -> Set<String> { Set(view.volumes.compactMap(\.hostPath)) }

  func steps(in view: StoreView) -> [Step] {
    let records = view.volumes.map(\.id).sorted().map(Step.record)
    guard let merge else { return records }
    let services = view.services.sorted(on: \.spec.name).map { Step.service($0.id) }
    return merge.candidates(in: view).map(Step.note) + records + services + [.end]
  }

  func perform(_ step: Step, in transaction: inout StoreTransaction) throws -> [Finding] {
    switch step {
    case .note(let candidate): return try merge?.apply(candidate, in: &transaction) ?? []
    case .record(let id): try transaction.view.volume(id).map { try review($0, in: &transaction) }
    case .service(let id): return try transaction.view.service(id).map { try review($0, in: &transaction) } ?? []
    case .end: return try end(in: &transaction)
    }
    return []
  }

  private func review(_ stored: ClusterVolume, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    var record = stored
    if record.hold == .lost, hasReturned(record, in: view) { record.hold = nil }
    if let node = record.nodeID, merge?.recovery.answered.contains(node) == false, survey.nodes[node] != nil {
      if !survey.lacks(record) { record.hasData = true }
      // Drop the record of a replaced anonymous volume that is gone, or it would block a failover to this node.
      if record.owner?.isCurrent == false, record.transfer == nil, survey.lacks(record) {
        return try transaction.remove(record)
      }
      // A replaced anonymous volume that was due for the trash may have been undeleted after the backup. Nodes do not
      // record undeletes, so keep the volume.
      if record.disposal == .trash, record.owner?.isRenewed == true,
        record.meta.updatedAt <= merge?.recovery.since ?? now,
        !view.tasks(using: [record]).contains(where: \.isMeantToRun)
      {
        record.disposal = nil
      }
    }
    if record != stored { try transaction.put(record) }
  }

  /// Whether a node that was presumed lost has returned with this data. If the node has no note of the path, it must
  /// also have directories from before the restore. Otherwise it may be a new machine with the same name.
  private func hasReturned(_ record: ClusterVolume, in view: StoreView) -> Bool {
    guard let data = record.nodeID.flatMap({ survey.nodes[$0] }) else { return false }
    if !survey.lacks(record) || !record.hasData { return true }
    let recovery = view.cluster?.restoration?.at ?? now
    return record.hostPath.flatMap { data.paths[$0] } == .hasContent
      && data.copies.contains { $0.usedAt ?? .epoch < recovery }
  }

  /// Replaces the restored tasks that no longer exist on their nodes, so that `DataGuard` checks the new tasks.
  private func review(_ service: ClusterService, in transaction: inout StoreTransaction) throws -> [Finding] {
    var budget = TransactionBudget()
    let marked = transaction.view.tasksAndRuns(ofService: service.id).filter(\.awaitsVerification)
    let gone = marked.filter { survey.nodes[$0.nodeID ?? ""]?.tasks?.contains($0.id) == false }
    try VolumeRecords.stop(gone.filter { budget.take($0) }, now: now, in: &transaction)
    guard service.spec.mode != .global, !service.deleting else { return [] }
    try PathPlacement.dropFormerUses(of: service, in: &transaction)
    return try PathReaders(plan: DataPlan(survey: survey, now: now)).follow(service, in: &transaction)
  }

  private func end(in transaction: inout StoreTransaction) throws -> [Finding] {
    let view = transaction.view
    guard var cluster = view.cluster, var recovery = cluster.dataRecovery else { return [] }
    let unused = unusedData(in: view).filter { !recovery.answered.contains($0.nodeID ?? "") }
    recovery.answered = recovery.answered.union(survey.nodes.keys).filter { view.node($0) != nil }
    recovery.awaited = recovery.awaited.subtracting(recovery.answered).intersection(view.dataNodes.map(\.id))
    if recovery.awaited.isEmpty { recovery.chosen = [] }
    cluster.dataRecovery = recovery
    cluster.verifiesData = false
    try transaction.put(cluster)
    return unused.map { $0.finding(.dataLeftBehind, "the restored cluster does not use \($0.placeText)") }
  }

  /// The directories on the nodes that the restored store does not use. Nodes learn of a binding only when a task
  /// mounts it, so a restore undoes every later binding, even one that the operator made to recover data.
  private func unusedData(in view: StoreView) -> [ClusterVolume] {
    let volumes = survey.copies { $0.path.isEmpty }.map(\.record)
    let paths = Self.pathsToSurvey(in: view).sorted().flatMap { path in
      survey.nodes(where: path, is: .hasContent).map { ClusterVolume(id: "", path: path, on: $0) }
    }
    let used = view.volumes.filter { !$0.isRetired && !$0.allKeys.isEmpty }
    return (volumes + paths).filter { data in !used.contains { $0.place == data.place || data.isInside($0) } }
  }

  /// Lets the restored tasks start on the nodes that have answered, as many tasks as fit into one log entry.
  /// - Returns: false when more tasks are left.
  static func releaseTasks(in transaction: inout StoreTransaction) throws -> Bool {
    var budget = TransactionBudget()
    for var task in transaction.view.tasks where task.awaitsVerification && !transaction.view.isAwaited(task.nodeID) {
      guard budget.take(task) else { return false }
      task.awaitsVerification = false
      try transaction.put(task)
    }
    return true
  }
}

extension StoreView {
  /// The workers that have not reported their data since the store was restored.
  var unaskedNodes: [ClusterNode] {
    guard let recovery = cluster?.dataRecovery, cluster?.restoration != nil else { return [] }
    return dataNodes.filter { !recovery.answered.contains($0.id) }
  }
}

package import ClusterModel
package import ClusterStore
import Orchestration

/// The transactions of a restore.
extension StoreTransaction {
  /// - Parameter plan: nil for lost data, which is planned service by service.
  package mutating func startRestore(_ request: RestoreRequest, plan: RestorePlan?) throws -> OperationID {
    var confirmed = request
    confirmed.choices = plan?.choices ?? [:]
    var operation = ClusterOperation(restoring: confirmed)
    operation.volumes = plan?.items.map(\.record.name) ?? []
    for running in view.operations where running.kind == .restoreBackup && !running.isFinished {
      let isSameSubject = running.subject == operation.subject
      if running.restore == operation.restore || isSameSubject && request == RestoreRequest(.lost) { return running.id }
      guard isSameSubject || running.volumes.contains(where: operation.volumes.contains) else { continue }
      throw WarrenError(
        .failedPrecondition,
        "the \(running.title) is under way; nothing was changed; "
          + "wait for it, or stop it with 'warren operation cancel \(running.id)'")
    }
    return try Operations.start(operation, in: &self)
  }

  /// Locks the data, and stops all tasks that see it.
  /// - Returns: false when it has to wait for a run or for another lock.
  mutating func stopUsers(of plan: RestorePlan, for id: OperationID, term: UInt64, now: Timestamp) throws -> Bool {
    let records = try plan.items.compactMap(currentRecord)
    let tasks = view.tasks(affectedBy: plan)
    let isBusy = records.contains { $0.transfer != nil } || tasks.contains { $0.run != nil && view.isReady($0.nodeID) }
    if isBusy { return false }
    try advance(id) { $0.step = .stopping }
    try stop(tasks, now: now)
    try lock(records, action: "restored", prefix: "\(id)-lock", term: term, now: now)
    for item in plan.items where item.record.hostPath != nil && item.record.nodeID == item.node {
      guard var record = view.volume(item.record.id), record.hold == nil else { continue }
      record.hold = .switching
      try put(record)
    }
    return true
  }

  /// Switches all records at once.
  /// - Parameter fetched: where each item's snapshot is.
  mutating func commit(_ plan: RestorePlan, fetched: [DataLocation], for id: OperationID, now: Timestamp) throws {
    var replaced: [DataLocation] = []
    let stored = try plan.items.map(currentRecord)
    for (index, item) in plan.items.enumerated() {
      if item.record.hostPath != nil {
        try settle(path: item.record, on: item.node, now: now)
        try renewStandbys(overlapping: item.record)
        continue
      }
      var record = stored[index] ?? item.record
      if view.isReady(record.nodeID), let old = record.location(toTrash: true, now: now) { replaced.append(old) }
      try moveUsers(of: record, to: item.node, now: now)
      record.owner?.isSuperseded = false
      record.owner?.isRenewed = false
      record.disposal = nil
      record.usedAt = max(now, record.usedAt ?? now)
      try makeCurrent(record, data: fetched[index].dataID, on: item.node, now: now)
    }
    for var record in plan.stranded.compactMap(view.volume) {
      record.hold = .lost
      try put(record)
    }
    try advance(id) { operation in
      operation.step = operation.restore?.scope == .lost ? .waiting : .cleaningUp
      operation.attempts = 0
      operation.copies = []
      operation.garbage += replaced
      operation.changeRestoredPaths { $0 = .init(switched: $0.switched + $0.staged) }
      operation.findings += plan.findings.filter(\.isChange)
      guard operation.restore?.scope == .stack, !plan.dumped.isEmpty else { return }
      let message =
        "not all data is back; the backup of \(plan.dumped.joined(separator: ", ")) is a dump; "
        + "get it with 'warren backup restore NAME --as NEW', and load it with the database's own tool"
      operation.failure = .init(WarrenError(.failedPrecondition, message))
    }
  }

  /// Lets the users of a lost path start with whatever a node has there, or with an empty directory.
  mutating func releaseLost(path record: ClusterVolume, now: Timestamp) throws -> Finding {
    let graph = DataGraph(view)
    // A global service has its own on each of the other nodes.
    if !view.isReady(record.nodeID), graph.services(using: [record]).allSatisfy({ $0.spec.mode == .global }) {
      try remove(record)
      return record.finding(.dataLeftBehind, "the data of \(record.placeText) is given up")
    }
    let placement = RestorePlacement(request: RestoreRequest(.lost), graph: graph, view: view)
    let node = try placement.node(for: [record], from: record.nodeID)
    try settle(path: record, on: node, hasData: false, now: now)
    let text = "the data of \(record.placeText) is given up; its users start with what node \(node) has in that path"
    return record.finding(.dataLeftBehind, text)
  }

  /// Ends the hold on a path and on those inside it, which are on this node from now on.
  private mutating func settle(
    path outer: ClusterVolume, on node: NodeID, hasData: Bool = true, now: Timestamp
  ) throws {
    for var record in view.volumes where record.isInside(outer) {
      try moveUsers(of: record, to: node, isRelative: outer.kind == .relativePath, now: now)
      record.nodeID = node
      record.hold = nil
      record.transfer = nil
      if record.id == outer.id || !hasData { record.hasData = hasData }
      if !hasData { record.dataID = VolumeID.random().rawValue }
      try put(record)
    }
  }

  /// Rewrites the pins, and the constraint of a relative path, that hold the record's users on its old node.
  private mutating func moveUsers(
    of record: ClusterVolume, to node: NodeID, isRelative: Bool = false, now: Timestamp
  ) throws {
    guard let old = record.nodeID, old != node else { return }
    try stopUsers(of: [record], now: now)
    let constraints = isRelative ? ["\(RelativePaths.constraint)\(old)": "\(RelativePaths.constraint)\(node)"] : [:]
    for var service in (view.volumeUsers()[record.id] ?? []).compactMap(view.service(named:)) {
      service.follow(from: old, to: node) { constraints[$0] ?? $0 }
      try put(service)
      for var task in view.tasksAndRuns(ofService: service.id) where isRelative && task.status.state == .pending {
        task.spec.placement.constraints = task.spec.placement.constraints.map { constraints[$0] ?? $0 }
        try put(task)
      }
    }
  }

  /// Nil for a volume that is still to be made.
  /// - Throws: when another command has given it other data since the plan.
  private func currentRecord(of item: RestorePlan.Item) throws(WarrenError) -> ClusterVolume? {
    let planned = item.record
    let record = view.volume(planned.id) ?? view.volume(named: planned.name)
    if record == nil, planned.meta.version == 0 { return nil }
    let hasReturned = planned.hold == .lost && record?.hold != .lost
    if let record, !hasReturned, record.dataID == planned.dataID, [planned.nodeID, item.node].contains(record.nodeID) {
      return record
    }
    throw WarrenError(
      .failedPrecondition, "\(planned.placeText) was changed during the restore; it is left as it is; try again")
  }
}

extension StoreView {
  /// Those that have not ended, and mount the data or a path above or below it.
  func tasks(affectedBy plan: RestorePlan) -> [ClusterTask] {
    let ids = Set(plan.items.map(\.record.id))
    return tasks.filter { task in
      guard task.isPlaced, !task.status.state.isTerminal else { return false }
      let paths = plan.items.filter { $0.node == task.nodeID }.compactMap(\.record.hostPath)
      let mounted = task.spec.container.mounts.compactMap(\.dataPath) + task.volumes.compactMap(\.options.boundPath)
      return !ids.isDisjoint(with: task.volumeIDs) || paths.contains { mounted.contains(where: $0.overlaps) }
    }
  }
}

extension ClusterOperation {
  init(restoring request: RestoreRequest) {
    self.init(id: .random(), .restoreBackup(request), subject: request.subject)
  }

  mutating func changeRestoredPaths(_ change: (inout RestoredPaths) -> Void) {
    guard case .restoreBackup(let request, var paths, let step) = work else { return }
    change(&paths)
    work = .restoreBackup(request, paths, step)
  }
}

extension ClusterService {
  /// Changes its templates in place: a new revision could be rolled back to the node that is gone.
  mutating func follow(from old: NodeID, to new: NodeID, rewritingConstraints rewrite: (String) -> String) {
    pins = pins.mapValues { $0 == old ? new : $0 }
    spec.task.placement.constraints = spec.task.placement.constraints.map(rewrite)
    for index in revisions.indices {
      revisions[index].task.placement.constraints = revisions[index].task.placement.constraints.map(rewrite)
    }
  }
}

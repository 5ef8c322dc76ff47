package import ClusterModel
package import ClusterStore
import DataRules
import ManagerCore
import Orchestration

package enum RestoreSteps {
  /// - Parameter plan: nil for lost data, which is planned service by service.
  package static func startRestore(
    _ request: RestoreRequest, plan: RestorePlan?, in transaction: inout StoreTransaction
  ) throws -> OperationID {
    var confirmed = request
    confirmed.choices = plan?.choices ?? [:]
    confirmed.rollback?.caller = transaction.caller
    var operation = ClusterOperation(restoring: confirmed)
    operation.volumes = plan?.items.map(\.record.name) ?? []
    for running in transaction.view.operations where running.kind == .restoreBackup && !running.isFinished {
      let isSameSubject = running.subject == operation.subject
      if running.restore == operation.restore || isSameSubject && request == RestoreRequest(.lost) { return running.id }
      if isSameSubject || running.volumes.contains(where: operation.volumes.contains) { throw running.busyError }
    }
    return try Operations.start(operation, in: &transaction)
  }

  /// Locks the data, and stops all tasks that can access it.
  /// - Returns: false if the restore must wait, because the data is locked or a one-off or scheduled run is using it.
  static func stopUsers(
    of plan: RestorePlan, for id: OperationID, term: UInt64, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> Bool {
    let view = transaction.view
    let records = try plan.items.compactMap { try currentRecord(of: $0, in: view) }
    let tasks = tasks(affectedBy: plan, in: view)
    let isBusy = records.contains { $0.transfer != nil } || tasks.contains { $0.run != nil && view.isReady($0.nodeID) }
    if isBusy { return false }
    try transaction.advance(id) { $0.step = .stopping }
    try VolumeRecords.stop(tasks, now: now, in: &transaction)
    try VolumeLocks.lock(records, action: "restored", prefix: "\(id)-lock", term: term, now: now, in: &transaction)
    for item in plan.items where item.record.hostPath != nil && item.record.nodeID == item.node {
      guard var record = transaction.view.volume(item.record.id), record.hold == nil else { continue }
      record.hold = .switching
      try transaction.put(record)
    }
    return true
  }

  /// Switches all records to the restored data at once.
  /// - Parameter fetched: where each item's snapshot was fetched to.
  static func commit(
    _ plan: RestorePlan, fetched: [DataLocation], for id: OperationID, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    var replaced: [DataLocation] = []
    let rebinding = Rebinding(because: .returningData, now: now)
    let stored = try plan.items.map { try currentRecord(of: $0, in: transaction.view) }
    for (index, item) in plan.items.enumerated() {
      if item.record.hostPath != nil {
        try DataRelocation.move(path: item.record, to: item.node, hasData: true, rebinding, in: &transaction)
        try StandbyPolicies.renewStandbys(overlapping: item.record, in: &transaction)
        continue
      }
      let record = stored[index] ?? item.record
      if transaction.view.isReady(record.nodeID), let old = record.location(toTrash: true, now: now) {
        replaced.append(old)
      }
      try VolumeRecords.makeCurrent(record, data: fetched[index].dataID, on: item.node, now: now, in: &transaction)
    }
    for var record in plan.stranded.compactMap(transaction.view.volume) {
      record.hold = .lost
      try transaction.put(record)
    }
    try transaction.advance(id) { operation in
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

  /// The item's stored record, or nil for a volume that has yet to be created.
  /// - Throws: when another command has given the volume other data since the plan was made.
  private static func currentRecord(
    of item: RestorePlan.Item, in view: StoreView
  ) throws(WarrenError) -> ClusterVolume? {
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

  /// The unfinished tasks that mount the restored data, or one of its parent or child directories.
  static func tasks(affectedBy plan: RestorePlan, in view: StoreView) -> [ClusterTask] {
    let ids = Set(plan.items.map(\.record.id))
    return view.tasks.filter { task in
      guard task.isPlaced, !task.status.state.isTerminal else { return false }
      let paths = plan.items.filter { $0.node == task.nodeID }.compactMap(\.record.hostPath)
      let mounted = task.spec.container.mounts.compactMap(\.dataPath) + task.volumes.compactMap(\.options.boundPath)
      return !ids.isDisjoint(with: task.volumeIDs) || paths.contains { mounted.contains(where: $0.overlaps) }
    }
  }
}

extension ClusterOperation {
  package init(restoring request: RestoreRequest) {
    self.init(id: .random(), .restoreBackup(request), subject: request.subject)
  }

  mutating func changeRestoredPaths(_ change: (inout RestoredPaths) -> Void) {
    guard case .restoreBackup(let request, var paths, let step) = work else { return }
    change(&paths)
    work = .restoreBackup(request, paths, step)
  }
}

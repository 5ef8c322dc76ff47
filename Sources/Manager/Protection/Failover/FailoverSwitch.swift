import ClusterModel
import ClusterStore
import DataRules
import ManagerCore
import Orchestration

/// The single transaction that completes a failover, by switching the volumes and their services to the standby.
struct FailoverSwitch {
  let id: OperationID
  let group: StandbyGroup
  let target: NodeID
  let promoted: [PromotedData]
  let now: Timestamp

  private var rebinding: Rebinding { Rebinding(because: .returningData, now: now) }

  func apply(in transaction: inout StoreTransaction) throws {
    let request = try transaction.view.findOperation(id.rawValue).failover
    let dataTime = request?.dataTime
    let isLossless = request?.isLossless == true
    let promoted = try current(in: transaction.view, isSwitchover: dataTime == nil)
    let shared = try currentShared(in: transaction.view, isSwitchover: dataTime == nil)
    try moveUsers(of: promoted.map(\.old) + shared, in: &transaction)
    if let first = shared.first {
      let writers = WriterGroup(of: first, graph: DataGraph(transaction.view), in: transaction.view)
      try writers.moveRecords(to: target, now: now, in: &transaction)
    }
    for data in promoted where data.old.isPath { try data.convertPath(with: rebinding, in: &transaction) }
    var findings = try activateTarget(in: &transaction)
    findings += shared.map {
      $0.finding(.moved, "\($0.name) has its writers on node \(target) now, with all of its data")
    }
    var replaced: [DataLocation] = []
    for data in promoted {
      let record = transaction.view.volume(data.old.id) ?? data.old
      if record.disposal != nil || record.isRetired && record.standby == nil {
        // This volume is no longer in use: its slot has since written to another one. Move it, but keep it inactive.
        try rebinding.repoint(record, to: data.dataID, on: target, in: &transaction)
      } else {
        try VolumeRecords.makeCurrent(record, data: data.dataID, on: target, now: now, in: &transaction)
      }
      findings += describe(data, after: request)
      if let dataTime {
        findings += try supersede(data.old, dataTime: dataTime, after: request, in: &transaction)
      } else if let location = data.old.location(toTrash: true, isExpendable: true, now: now) {
        replaced.append(location)
      }
    }
    if dataTime != nil { try orphanUsers(of: promoted.map(\.old) + shared, in: &transaction) }
    let failover = StandbyGroup.Failover(
      at: now, from: group.primary, to: target, dataTime: isLossless ? nil : dataTime)
    let soundAt = self.promoted.first?.soundAt
    try StandbyGroups.swapRoles(of: group.id, to: target, after: failover, trashing: soundAt, in: &transaction)
    if let soundAt, let first = promoted.first {
      let way = StandbyGroup.commandsToSoundCopy(of: promoted.map(\.old))
      let text = "the last sound copy, of \(soundAt.inWholeSeconds), is in the trash; to return to it: \(way)"
      findings.append(first.record.finding(.kept, text))
    }
    for record in promoted.map(\.record) {
      findings += VolumeUsage.conflicts(ofUsersOf: record.id, in: transaction.view).map {
        record.finding(.dataLeftBehind, $0)
      }
    }
    try transaction.advance(id) {
      $0.step = .cleaningUp
      $0.copies = []
      $0.garbage += replaced
      $0.findings += findings
    }
  }

  /// Rereads the volumes' records. Throws if they have changed, or if this failover no longer holds its claim on them.
  private func current(in view: StoreView, isSwitchover: Bool) throws -> [PromotedData] {
    let stored = view.standbyGroups[group.id]
    return try promoted.map { data in
      guard let record = view.volume(data.old.id), record.location == data.old.location,
        stored?.epoch == group.epoch, stored?.members == group.members,
        isSwitchover ? record.transfer?.dataID == data.dataID : stored?.promotion?.operation == id
      else {
        throw WarrenError(
          .failedPrecondition, "volume \(data.old.name) was changed during the failover; see: warren volume list")
      }
      return PromotedData(old: record, node: target, dataID: data.dataID, isFile: data.isFile)
    }
  }

  /// The members that are on shared storage. Throws if this failover no longer holds its claim on them.
  private func currentShared(in view: StoreView, isSwitchover: Bool) throws -> [ClusterVolume] {
    let stored = view.standbyGroups[group.id]
    let records = view.volumes(of: group).filter { $0.shared != nil }
    let isHeld = isSwitchover ? records.allSatisfy { $0.transfer != nil } : stored?.promotion?.operation == id
    guard let changed = records.first(where: { !isHeld || stored?.epoch != group.epoch || $0.nodeID != group.primary })
    else {
      return records
    }
    throw WarrenError(.failedPrecondition, "\(changed.name) was changed during the failover; see: warren volume list")
  }

  /// Moves whatever else ties the volumes' services to the old node: pinned slots, and volumes that have no data yet.
  private func moveUsers(of records: [ClusterVolume], in transaction: inout StoreTransaction) throws {
    try StandbyGroups.stopFollowers(of: records, to: target, now: now, in: &transaction)
    let placement = StandbyPlacement(records, in: transaction.view)
    for user in placement.users {
      guard var service = transaction.view.service(user.service.id), service.pins[user.slot] == group.primary else {
        continue
      }
      // Data at an absolute host path does not fail over, so a slot that writes there stays pinned to the old node.
      if user.uses.contains(where: {
        $0.writes && $0.record.shared == nil && transaction.view.outermost($0.record).kind == .absolutePath
      }) {
        continue
      }
      service.pins[user.slot] = target
      try transaction.put(service)
    }
    for empty in placement.records
    where !empty.hasData && !empty.isPath && empty.shared == nil && empty.nodeID == group.primary {
      try rebinding.repoint(empty, to: VolumeID.random().rawValue, on: target, hasData: false, in: &transaction)
    }
  }

  /// Activates the target node if it is drained, since the services could not start there otherwise.
  private func activateTarget(in transaction: inout StoreTransaction) throws -> [Finding] {
    guard var node = transaction.view.node(target), node.drainedByAdministrator else { return [] }
    node.availability = .active
    node.drainDeadline = nil
    node.drainedByAdministrator = false
    try transaction.put(node)
    return transaction.view.volumes(of: group).prefix(1).map { $0.finding(.updated, "node \(target) is active again") }
  }

  /// Marks the services' tasks on the old primary as orphaned, because a faulty node may never report that they ended.
  /// Without a lease those tasks are isolated, so no client can reach them.
  private func orphanUsers(of records: [ClusterVolume], in transaction: inout StoreTransaction) throws {
    guard let fault = group.fault, transaction.view.isReady(group.primary) else { return }
    let current = records.map(\.id).compactMap(transaction.view.volume)
    let services = Set(StandbyPlacement(current, in: transaction.view).services.map(\.id))
    for var task in transaction.view.tasks(onNode: group.primary)
    where services.contains(task.serviceID) && !task.isMeantToRun && !task.status.state.isTerminal {
      task.orphan(because: "node \(group.primary) \(fault.text)", at: now)
      try transaction.put(task)
    }
  }

  private func describe(_ data: PromotedData, after request: FailoverRequest?) -> [Finding] {
    let record = data.record
    var state = request?.dataTime.map { "with its data as of \($0.inWholeSeconds)" } ?? "with all of its data"
    if request?.isLossless == true { state = "with all of its data" }
    if request?.emptyVolumes.contains(record.name) == true { state = "and starts empty" }
    let moved = record.finding(.moved, "\(record.name) is on node \(target), \(state)")
    guard data.old.isPath else { return [moved] }
    let text =
      "\(record.origin?.path ?? data.old.path) is now \(data.isFile ? "in " : "")a directory of Warren's, "
      + "the \(record.placeText); \(data.old.placeText) stays there, and is no longer used"
    return [moved, data.old.finding(.dataLeftBehind, text)]
  }

  /// Creates a "superseded" volume record for the data on the old primary. The record has no owner, labels or services,
  /// so deploys, prunes and stack deletions leave the data alone. If the standby had all of that data, it goes to the
  /// trash when its node is back, and a path is only left behind, as after a switchover.
  private func supersede(
    _ old: ClusterVolume, dataTime: Timestamp, after request: FailoverRequest?, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let isLossless = request?.isLossless == true
    if isLossless, old.isPath { return [] }
    let prefix = "\(old.name.prefix(160))-superseded-"
    var number = group.epoch
    while transaction.view.volume(named: "\(prefix)\(number)") != nil { number += 1 }
    var record = ClusterVolume(id: .random(), name: "\(prefix)\(number)")
    record.nodeID = old.nodeID
    record.dataID = old.dataID
    record.path = old.path
    record.keys = old.isPath ? [:] : nil
    record.hasData = true
    record.usedAt = old.usedAt
    record.superseded = ClusterVolume.Superseded(volume: old.name, at: now, dataTime: dataTime)
    record.superseded?.lastSeenAt = request?.lastSeenAt
    if isLossless { record.disposal = .trash }
    try transaction.put(record)
    if isLossless { return [] }
    let export = old.isPath ? "" : "; when that node is back: warren volume export \(record.name) FILE"
    return [record.finding(.kept, "later writes are only in \(record.placeText)\(export)")]
  }
}

import ClusterModel
import ClusterStore
import WarrenProto

@testable import DataRules
@testable import ManagerCore
@testable import ManagerTestKit
@testable import Protection

/// Standbys, failovers, and backups of volumes. Each command makes the transactions of its operation, and the model
/// does the nodes' part. The model tracks which directory a name gets, not the age of its files.
extension DataCluster {
  func addStandby(to volume: ClusterVolume) throws {
    try update {
      _ = try StandbyPolicies.setStandby(.init(), of: volume.id.rawValue, sealer: sealer, now: now, in: &$0)
    }
  }

  /// Models the work of `StandbyLoops` and of the two nodes of each group.
  func copyStandbys() throws {
    guard view.usesStandbys else { return }
    try update { try StandbyPlanner(now: now) { _ in [] }.align(&$0) }
    for group in view.standbyGroups where reach(group.standbyNode) != nil && hasFiles(view.volumes(of: group)) {
      var replica = Replica(epoch: group.epoch, generation: group.generation)
      replica.dataIDs = Set(group.members.values)
      reach(group.standbyNode)?.replicas[group.id] = replica
      try reach(group.standbyNode)?.trees[group.id, default: ModelTrees()]
        .copy(overwritingSpare: bug == .overwritesSoundCopy)
    }
  }

  /// Damages the volume between copies to its standby.
  func damage(_ volume: ClusterVolume) throws {
    try copyStandbys()
    let group = try view.findStandbyGroup(of: volume)
    guard let standby = reach(group.standbyNode), standby.trees[group.id] != nil else { throw Self.unreachable }
    standby.trees[group.id]?.isDamaged = true
    for _ in 1...2 { try copyStandbys() }
  }

  /// Fails the volume over, or switches it over if its node is up.
  func failOver(_ volume: ClusterVolume) throws {
    try copyStandbys()
    let plan = try FailoverPlan(try view.findStandbyGroup(of: volume), in: view)
    guard let target = reach(plan.target), !plan.isSwitchover || hasFiles(plan.volumes) else { throw Self.unreachable }
    let request = try plan.request(with: target.replicas[plan.group.id].map { ReplicaReading($0, askedAt: now) })
    let id = try update { try FailoverPlan.start(request, of: volume.name, in: &$0) }
    let promoted = (plan.isSwitchover ? try lock(plan.volumes) : plan.volumes).filter { $0.shared == nil }.map {
      PromotedData(
        old: $0, node: target.id, dataID: $0.transfer?.dataID ?? (newID() as VolumeID).rawValue, isFile: false)
    }
    let change = FailoverSwitch(id: id, group: plan.group, target: target.id, promoted: promoted, now: now)
    try update { try change.apply(in: &$0) }
    try target.trees.removeValue(forKey: plan.group.id)?.checkFailover()
    if !plan.isSwitchover { judge.shared.noteOverride(on: plan.group.primary) }
    for data in promoted where plan.isSwitchover {
      judge.switchedOver.formUnion(reach(data.old.nodeID)?.disk.markers(in: data.old.directory) ?? [])
    }
    for data in promoted { store(data.record, as: data.dataID, on: target) }
    try finish(id, replacing: promoted.map(\.old), warnings: [])
  }

  /// Models `backup run`.
  func backUpVolumes() {
    let items = BackupCoverage(view).entries.filter { $0.exclusion == nil && !$0.item.isOptional }.map(\.item)
    for item in items where hasFiles([item.volume]) {
      var snapshot = BackupSnapshot(name: item.volume.backupName, kind: .copy, cluster: "c", time: now)
      snapshot.id = "\(snapshots.count)"
      snapshot.generation = view.cluster?.backupGeneration ?? ""
      snapshot.volume = item.volume
      snapshot.moment = "\(now) \(item.group)"
      snapshot.members = items.count { $0.group == item.group }
      snapshots.append(snapshot)
    }
  }

  /// Models `backup restore NAME`.
  func restore(volume: ClusterVolume) throws {
    let request = RestoreRequest(.volume, name: volume.id.rawValue)
    let plan = try RestorePlan(request, from: RestoreSources.Listing(snapshots: snapshots), in: view)
    // The operator confirms a plan only if it overwrites no other files, and brings back nothing that was deleted.
    for item in plan.items {
      guard let disk = reach(item.node)?.disk, disk.unmounted == nil, view.volume(item.record.id) != nil,
        item.node == item.record.nodeID || item.record.hostPath.map(disk.state) ?? .missing == .missing
      else { throw Self.unreachable }
    }
    let id = try update { try RestoreSteps.startRestore(request, plan: plan, in: &$0) }
    try update { _ = try RestoreSteps.stopUsers(of: plan, for: id, term: 1, now: now, in: &$0) }
    for _ in 0..<5 { try tick() }
    let fetched = plan.items.map {
      DataLocation(node: $0.node, dataID: (newID() as VolumeID).rawValue, volume: $0.record.name)
    }
    try update { try RestoreSteps.commit(plan, fetched: fetched, for: id, now: now, in: &$0) }
    for (item, location) in zip(plan.items, fetched) {
      guard let target = reach(item.node) else { continue }
      if let path = item.record.hostPath {
        target.disk.make(path)
      } else {
        store(item.record, as: location.dataID, on: target)
      }
    }
    judge.stranded += plan.warnings.filter { $0.kind == .dataMissing }
    try finish(id, replacing: plan.items.map(\.record), warnings: plan.warnings)
  }

  private func hasFiles(_ records: [ClusterVolume]) -> Bool {
    records.allSatisfy { reach($0.nodeID)?[holding: $0.directory].state(of: $0.directory) ?? .missing != .missing }
  }

  private func finish(_ id: OperationID, replacing records: [ClusterVolume], warnings: [Finding]) throws {
    let operation = try view.findOperation(id.rawValue)
    let findings = operation.findings + warnings
    trace += findings.map { "#   \($0.kind): \($0.text)" }
    for location in operation.garbage { dispose(of: location) }
    for old in records {
      guard let new = view.volume(old.id), let target = reach(new.nodeID) else { continue }
      try judge.checkReplacement(of: old.directory, on: old.nodeID, by: new.directory, on: target, findings)
      judge.noteChoice(of: old)
      if bug == .keepsOldRecord, !old.isPath {
        try update {
          try Rebinding(because: .returningData, now: now).repoint(new, to: old.dataID, on: old.nodeID, in: &$0)
        }
      }
    }
    try update { _ = try Operations.finish(id, error: nil, in: &$0) { _, _ in } }
  }
}

extension ClusterVolume {
  /// The directory that has the record's files on its machine.
  var directory: String { hostPath ?? ModelDisk.directory(of: dataID) }
}

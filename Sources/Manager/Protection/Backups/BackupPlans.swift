package import ClusterModel
package import ClusterStore
package import ManagerCore

extension StoreView {
  package func findBackupDestination(_ name: String) throws(WarrenError) -> BackupDestination {
    if let destination = backupDestinations.named(name) { return destination }
    throw WarrenError(.notFound, "backup destination \(name.quoted) does not exist; see: warren backup list")
  }

  /// The destination with this name, or all of them if the name is empty.
  /// - Throws: when there is none.
  package func findBackupDestinations(_ name: String) throws(WarrenError) -> [BackupDestination] {
    if !name.isEmpty { return [try findBackupDestination(name)] }
    if backupDestinations.isEmpty {
      throw WarrenError(
        .failedPrecondition, "there is no backup destination; to add one, see 'warren backup add --help'")
    }
    return backupDestinations.sorted(on: \.name)
  }

  /// The time of the volume's newest good backup at any destination.
  package func lastBackup(of volume: VolumeID) -> Timestamp? {
    backupDestinations.compactMap { backupRecord(volume.rawValue, at: $0.id).succeededAt }.max()
  }

  /// The stored record, or a blank one if there is none.
  func backupRecord(_ subject: String, at destination: BackupDestination.ID) -> BackupRecord {
    let blank = BackupRecord(subject, at: destination)
    return backupRecords[blank.id] ?? blank
  }
}

package enum BackupPlans {
  /// Returns a backup plan for each destination that the node has data for, so the node gets no other credentials.
  /// Omits a destination whose credentials cannot be decrypted; the backup of the cluster state reports that error.
  package static func backupPlans(of node: NodeID, sealer: SecretSealer, in view: StoreView) -> [BackupPlan] {
    guard !view.backupDestinations.isEmpty else { return [] }
    let coverage = BackupCoverage(view, on: node)
    return view.backupDestinations.sorted(on: \.id).compactMap { destination in
      let items = coverage.covered(by: destination).map(\.item)
      return items.isEmpty ? nil : try? backupPlan(of: items, to: destination, sealer: sealer, in: view)
    }
  }

  static func backupPlan(
    of items: [BackupPlan.Item], to destination: BackupDestination, sealer: SecretSealer, in view: StoreView
  ) throws -> BackupPlan {
    let access = try sealer.access(to: destination).node
    var plan = BackupPlan(destination: destination, access: access, cluster: view.cluster?.id ?? "")
    plan.destination.sealedCredentials = []
    plan.generation = view.cluster?.backupGeneration ?? ""
    plan.items = items.map { item in
      // Clear the fields that change with every new task. Otherwise each new task would resend the plan to the node.
      var item = item
      item.volume.meta = Meta(version: 0, createdAt: item.volume.meta.createdAt, updatedAt: .epoch)
      item.volume.bindings = 0
      item.volume.usedAt = nil
      // The node mounts the volume itself. If the credentials cannot be decrypted, only that mount fails.
      item.volume.options = (try? sealer.opened(item.volume.options)) ?? item.volume.options
      return item
    }
    return plan
  }
}

extension Cluster {
  /// Distinguishes a restored cluster's snapshots from those of the original cluster. Empty if never restored.
  package var backupGeneration: String { restoration.map { "\($0.at.nanosecondsSinceEpoch / 1_000_000)" } ?? "" }
}

extension ClusterVolume {
  /// Why the volume cannot be backed up under any policy.
  package var obstacleToBackups: String? {
    needsMount && ["tmpfs", "ramfs"].contains(options.type) ? "it is kept in memory" : nil
  }
}

extension StoreChange {
  /// Whether the change may alter what is backed up. Other changes of tasks can have that effect on their own
  /// node, but are detected by polling instead.
  package var affectsBackups: Bool {
    switch self {
    case .backupDestination, .volume: true
    case .cluster(let old, let new): old?.dataRecovery != new?.dataRecovery
    case .node(let old, let new): old?.description.featureLevel != new?.description.featureLevel
    case .task(let old, let new):
      (new ?? old)?.volumes.contains(where: \.options.isShared) == true
        && (old?.nodeID, old?.isMeantToRun) != (new?.nodeID, new?.isMeantToRun)
    case .service(let old, let new):
      old?.spec.backups ?? [:] != new?.spec.backups ?? [:]
        || old?.spec.isDisposable ?? false != new?.spec.isDisposable ?? false
    default: false
    }
  }
}

package import ClusterModel
package import ClusterStore
package import ManagerCore

extension StoreView {
  package func findBackupDestination(_ name: String) throws(WarrenError) -> BackupDestination {
    if let destination = backupDestinations.named(name) { return destination }
    throw WarrenError(.notFound, "backup destination \(name.quoted) does not exist; see: warren backup list")
  }

  /// - Parameter name: empty for all.
  /// - Throws: when that gives none.
  package func findBackupDestinations(_ name: String) throws(WarrenError) -> [BackupDestination] {
    if !name.isEmpty { return [try findBackupDestination(name)] }
    if backupDestinations.isEmpty {
      throw WarrenError(.failedPrecondition, "there is no backup destination; add one with 'warren backup add'")
    }
    return backupDestinations.sorted(on: \.name)
  }

  /// The time of its newest good backup at any destination.
  package func lastBackup(of volume: VolumeID) -> Timestamp? {
    backupDestinations.compactMap { backupRecord(volume.rawValue, at: $0.id).succeededAt }.max()
  }

  /// A blank one if none is stored.
  func backupRecord(_ subject: String, at destination: BackupDestination.ID) -> BackupRecord {
    let blank = BackupRecord(subject, at: destination)
    return backupRecords[blank.id] ?? blank
  }
}

/// What each node is told to back up.
package enum BackupPlans {
  /// A node gets a destination's credentials only while it has something to back up there.
  /// A destination whose credentials cannot be opened is left out; the backup of the state reports that.
  package static func backupPlans(of node: NodeID, sealer: SecretSealer, in view: StoreView) -> [BackupPlan] {
    guard !view.backupDestinations.isEmpty, view.featureLevel(of: node) >= .safeguards else { return [] }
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
      // These change with every new task, and would have the plan sent and journaled again.
      var item = item
      item.volume.meta = Meta(version: 0, createdAt: item.volume.meta.createdAt, updatedAt: .epoch)
      item.volume.bindings = 0
      item.volume.usedAt = nil
      return item
    }
    return plan
  }
}

extension Cluster {
  /// See `BackupSnapshot.generation`.
  package var backupGeneration: String { restoration.map { "\($0.at.nanosecondsSinceEpoch / 1_000_000)" } ?? "" }
}

extension ClusterVolume {
  /// Why no policy can make a node back it up.
  package var obstacleToBackups: String? {
    options.isEmpty || hostPath != nil ? nil : "it is a mount of type \(options.type); back up its source"
  }
}

extension StoreChange {
  /// Whether it may change what is backed up, besides the changes of tasks.
  package var affectsBackups: Bool {
    switch self {
    case .backupDestination, .volume: true
    case .cluster(let old, let new): old?.dataRecovery != new?.dataRecovery
    case .service(let old, let new): old?.spec.backups ?? [:] != new?.spec.backups ?? [:]
    default: false
    }
  }
}

package import ClusterModel

extension BackupPlan {
  /// The items that are backed up together, in a stable order.
  package var groups: [[Item]] { Dictionary(grouping: items, by: \.group).sorted { $0.key < $1.key }.map(\.value) }

  /// The items that share a copy if it fits, in a stable order.
  package var moments: [[Item]] {
    Dictionary(grouping: items, by: \.momentOrGroup).sorted { $0.key < $1.key }.map(\.value)
  }

  /// An empty backup status record for an item that has had no backup attempt yet.
  package func blankRecord(of item: Item) -> BackupRecord { BackupRecord(item.volume.id.rawValue, at: destination.id) }

  /// The plan with only the moments that are due; nil when none is.
  package func due(_ records: [BackupRecord.ID: BackupRecord], now: Timestamp) -> BackupPlan? {
    guard let timing = BackupTiming(destination.schedule) else { return nil }
    func isDue(_ item: Item) -> Bool {
      let since = max(destination.meta.createdAt, item.volume.meta.createdAt)
      return timing.isDue(records[blankRecord(of: item).id], since: since, now: now)
    }
    var plan = self
    plan.items = groups.filter { !$0.contains(where: \.isInTransit) }.flatMap(\.self)
    plan.items = plan.moments.filter { $0.contains(where: isDue) }.flatMap(\.self)
    return plan.items.isEmpty ? nil : plan
  }
}

extension BackupPlan.Item {
  /// Whether the item's data is being moved or replaced.
  package var isInTransit: Bool { volume.transfer != nil || volume.hold != nil }
}

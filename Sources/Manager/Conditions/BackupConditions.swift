import ClusterModel
import ClusterStore

/// One condition for all the backups of a destination, because an unreachable server fails every volume.
enum BackupConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] { find(in: inputs.view, now: inputs.now) }

  static func find(in view: StoreView, now: Timestamp) -> [Condition] {
    view.backupDestinations.flatMap { destination in
      let entries = BackupStatus(of: destination, in: view, now: now).entries
      let upkeep = entries.filter(\.isUpkeep).map { failure(of: $0, at: destination.name) }
      return upkeep + [backups(entries.filter { !$0.isUpkeep }, at: destination.name)].compactMap(\.self)
    }
  }

  private static func backups(_ entries: [BackupStatus.Entry], at name: String) -> Condition? {
    var affected: [BackupStatus.Entry] = []
    var parts: [String] = []
    for state in [BackupStatus.State.failed, .incomplete, .overdue] {
      let found = entries.filter { $0.state == state }
      affected += found
      if found.isEmpty { continue }
      parts.append("\(state == .failed ? "has" : "is") \(state.rawValue) for \(found.map(\.name).abridgedList)")
    }
    guard let worst = affected.first else { return nil }
    var condition = Condition(
      "backup-\(worst.state.rawValue)", .critical, ConditionSubject("backup", name), incident: "backup",
      since: worst.since, summary: "backup \(name) \(parts.joined(separator: ", and "))", nextStep: "warren backup list"
    )
    condition.detail = worst.reason
    condition.stacks = affected.compactMap(\.item?.stack).filter { !$0.isEmpty }
    // A silenced node must not hide that the state has no backup.
    if affected.allSatisfy({ $0.item != nil }) {
      condition.nodes = Set(affected.compactMap(\.item?.volume.nodeID)).sorted()
    }
    return condition
  }

  private static func failure(of entry: BackupStatus.Entry, at name: String) -> Condition {
    let isCheck = entry.name == BackupRecord.check
    var condition = Condition(
      "backup-\(entry.name)-failed", isCheck ? .critical : .warning, ConditionSubject("backup", name),
      since: entry.since, summary: "the \(entry.name) of backup \(name) has failed",
      nextStep: isCheck ? "warren backup check \(name)" : "warren backup list")
    condition.detail = entry.reason
    return condition
  }
}

extension BackupStatus.Entry {
  fileprivate var isUpkeep: Bool { item == nil && name != BackupRecord.state }
}

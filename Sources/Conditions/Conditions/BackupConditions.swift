import ClusterModel
import ClusterStore
import Protection

/// One condition for each volume of a destination, so that an old failure does not hide a new one.
enum BackupConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    inputs.view.backupDestinations.flatMap { destination in
      BackupStatus(of: destination, in: inputs.view, now: inputs.now).entries.compactMap {
        $0.isUpkeep ? failure(of: $0, at: destination.name) : backup($0, at: destination.name)
      }
    }
  }

  private static func backup(_ entry: BackupStatus.Entry, at name: String) -> Condition? {
    guard [.failed, .incomplete, .overdue].contains(entry.state) else { return nil }
    let state = entry.state.rawValue
    var condition = Condition(
      "backup-\(state)", .critical, ConditionSubject("backup", name),
      incident: entry.item?.volume.id.rawValue ?? "state", since: entry.since,
      summary: "backup \(name) \(entry.state == .failed ? "has" : "is") \(state) for \(entry.name)",
      nextStep: "warren backup list")
    condition.detail = entry.reason
    if let stack = entry.item?.stack, !stack.isEmpty { condition.stacks = [stack] }
    if let node = entry.item?.volume.nodeID { condition.nodes = [node] }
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

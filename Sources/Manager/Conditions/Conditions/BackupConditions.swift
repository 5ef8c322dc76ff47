import ClusterModel
import ClusterStore
import Protection

/// Reports backup problems, separately for each volume and destination, so that an old failure cannot hide a new one.
enum BackupConditions {
  static func find(_ inputs: ConditionInputs) -> [Condition] {
    let ofDestinations: [Condition] = inputs.view.backupDestinations.flatMap { destination in
      let status = BackupStatus(of: destination, in: inputs.view, now: inputs.now)
      let name = destination.name
      let damage = status.check.damage.map { damaged($0, at: name, in: inputs.view) }
      // If the repository is known to be damaged, do not also report its failed checks and prunes.
      let entries = status.entries.filter { !$0.isUpkeep || damage == nil }
      return [damage].compactMap(\.self) + status.drills.compactMap { drill($0, at: name) }
        + entries.compactMap { $0.isUpkeep ? failure(of: $0, at: name) : backup($0, at: name) }
        + entries.flatMap { [emptied($0, at: name), freeze($0, at: destination)].compactMap(\.self) }
    }
    return ofDestinations + BackupStatus.leftOut(in: inputs.view).map { leftOut($0.item, $0.reason, in: inputs.view) }
  }

  private static func leftOut(_ item: BackupPlan.Item, _ reason: String, in view: StoreView) -> Condition {
    let name = item.volume.backupName
    let first = view.backupDestinations.map(\.meta.createdAt).min() ?? .epoch
    var condition = Condition(
      "backup-left-out", .warning, ConditionSubject("volume", name), since: max(first, item.volume.meta.createdAt),
      summary: "no backup saves \(name), which a service writes to", nextStep: reason)
    if !item.stack.isEmpty { condition.stacks = [item.stack] }
    return condition
  }

  private static func damaged(_ damage: BackupDamage, at name: String, in view: StoreView) -> Condition {
    // A repair cannot fix the backup without the live data, so advise a partial restore if that data is lost.
    let isDataLost = view.volumes.contains { $0.hold == .lost }
    var condition = Condition(
      "backup-damaged", .critical, ConditionSubject("backup", name), since: damage.foundAt,
      summary: "backup \(name) is damaged, and may not be restorable",
      nextStep: isDataLost ? "warren backup restore --lost --partial" : "warren backup repair \(name)")
    condition.detail = damage.text
    condition.sendsDetail = true
    return condition
  }

  private static func backup(_ entry: BackupStatus.Entry, at name: String) -> Condition? {
    guard [.failed, .incomplete, .overdue].contains(entry.state) else { return nil }
    // Without an error text, the repository is damaged or the data is left out. Both are reported separately.
    if entry.state == .failed, entry.record.error.isEmpty { return nil }
    let state = entry.state.rawValue
    let incident = entry.item?.volume.id.rawValue ?? (entry.name == BackupRecord.state ? "state" : entry.name)
    var condition = Condition(
      "backup-\(state)", .critical, ConditionSubject("backup", name), incident: incident, since: entry.since,
      summary: "backup \(name) \(entry.state == .failed ? "has" : "is") \(state) for \(entry.name)",
      nextStep: "warren backup list")
    condition.detail = entry.reason
    // A failed backup command's error quotes its output, which must not go into an alert.
    condition.sendsDetail = entry.item?.policy.method != .command
    if !entry.stack.isEmpty { condition.stacks = [entry.stack] }
    if let node = entry.item?.volume.nodeID { condition.nodes = [node] }
    return condition
  }

  private static func emptied(_ entry: BackupStatus.Entry, at name: String) -> Condition? {
    guard entry.state != .excluded, let volume = entry.item?.volume, let time = entry.record.lastDataAt else {
      return nil
    }
    var condition = Condition(
      "backup-empty", .critical, ConditionSubject("backup", name), incident: volume.id.rawValue, since: time,
      summary: "\(entry.name) had data, and its newest backup in \(name) is empty",
      nextStep: "if the data was lost: warren backup restore \(entry.name) --at \(time.inWholeSeconds); "
        + "if not, put a file such as .keep into it, and run: warren backup run",
      actions: [SuggestedAction(.backup)])
    if !entry.stack.isEmpty { condition.stacks = [entry.stack] }
    return condition
  }

  private static func freeze(_ entry: BackupStatus.Entry, at destination: BackupDestination) -> Condition? {
    guard entry.state != .excluded, entry.record.error.isEmpty, let volume = entry.item?.volume,
      let freeze = LongFreeze(entry.record.frozenFor, limit: destination.maxFreeze)
    else { return nil }
    let name = destination.name
    var condition = Condition(
      "backup-freeze-long", .warning, ConditionSubject("backup", name), incident: "freeze \(volume.id)",
      since: entry.record.meta.updatedAt, summary: "the last backup of \(entry.name) to \(name) \(freeze)",
      nextStep: "keep the data on XFS, or save a dump with 'x-warren: {backup: {command: ...}}'; "
        + "to accept longer freezes: warren backup update \(name) --max-freeze \(freeze.suggestedLimit)")
    if !entry.stack.isEmpty { condition.stacks = [entry.stack] }
    if let node = volume.nodeID { condition.nodes = [node] }
    return condition
  }

  private static func drill(_ entry: BackupStatus.Entry, at name: String) -> Condition? {
    guard entry.state == .failed else { return nil }
    var condition = Condition(
      "backup-drill-failed", .critical, ConditionSubject("backup", name), incident: "drill \(entry.stack)",
      since: entry.since, summary: "the drill of stack \(entry.stack) from backup \(name) has failed",
      nextStep: "warren backup drill --stack \(entry.stack) --destination \(name)")
    condition.detail = entry.reason
    condition.stacks = [entry.stack]
    return condition
  }

  private static func failure(of entry: BackupStatus.Entry, at name: String) -> Condition {
    let isCheck = entry.name == BackupRecord.check
    let depth = entry.record.progress?.failedRead == nil ? "" : " --read-data"
    var condition = Condition(
      "backup-\(entry.name)-failed", isCheck ? .critical : .warning, ConditionSubject("backup", name),
      since: entry.since, summary: "the \(entry.name) of backup \(name) has failed",
      nextStep: "warren backup \(isCheck ? "check" : "prune") \(name)\(depth)")
    condition.detail = entry.reason
    condition.sendsDetail = true
    return condition
  }
}

extension BackupStatus.Entry {
  fileprivate var isUpkeep: Bool { item == nil && [BackupRecord.check, BackupRecord.pruning].contains(name) }
}

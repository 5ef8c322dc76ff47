import ClusterModel
import ClusterStore
import ManagerCore
import Orchestration

/// Decides when the leader checks and updates the services that have `x-warren.update`. Pure.
enum UpdateSchedule {
  /// The caller that the stack's history and the audit log show for scheduled updates. No user can have this name.
  static let caller = "warren/schedule"
  private static let checkInterval = Duration.seconds(86_400)
  private static let retryInterval = Duration.seconds(3600)

  /// The services whose registries have to be asked now. Services in a stack that is being updated are skipped.
  static func due(at now: Timestamp, in view: StoreView) -> [ClusterService] {
    ImageChecks.services(ofStack: "", in: view).filter { service in
      guard service.spec.imageUpdates != nil,
        view.unfinishedOperation(.updateStack, of: service.spec.stack ?? "") == nil
      else { return false }
      guard let check = view.imageCheck(of: service) else { return true }
      // A negative age means that the clock was set back.
      let isFresh = (.zero..<(check.problem.isEmpty ? checkInterval : retryInterval)).contains(now - check.checkedAt)
      return !isFresh || isScheduled(service, check, now: now)
    }
  }

  /// Stores the image check results for one stack, and starts the stack's update if one is due.
  static func apply(
    _ results: [ImageChecks.Result], ofStack stack: String, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    try ImageChecks.record(results, now: now, in: &transaction)
    guard transaction.view.unfinishedOperation(.updateStack, of: stack) == nil else { return }
    var update = StackUpdate(.tags)
    update.caller = caller
    update.rehearses = false
    for service in results.map(\.service.id).compactMap(transaction.view.service) {
      guard var check = transaction.view.imageCheck(of: service), let policy = service.spec.imageUpdates,
        isScheduled(service, check, now: now)
      else { continue }
      let isFirst = check.scheduledAt.map { $0 > now } ?? true
      check.scheduledAt = now
      let starts =
        !isFirst && isReady(check, policy, now: now) && StackUpdates.obstacle(to: service, in: transaction.view) == nil
      let waits = check.newSince != nil && !check.triedDigests.contains(check.tagDigest) && service.isMeantToRun
      check.postponedSince = waits && !starts && !isFirst ? check.postponedSince ?? now : nil
      try ImageChecks.store(check, of: service, in: &transaction)
      guard starts else { continue }
      update.changes.append(StackUpdate.Change(check))
      update.rehearses = update.rehearses || policy.rehearses
    }
    if update.changes.isEmpty { return }
    try Operations.start(ClusterOperation(id: .random(), .updateStack(update), subject: stack), in: &transaction)
    var record = AuditRecord(id: .random(), caller: caller, action: "stack update")
    record.object = "stack \(stack)"
    record.stacks = [stack]
    record.isAccepted = true
    try transaction.put(record)
  }

  /// Whether a scheduled time has passed since `check.scheduledAt`. Also true if that time is unset or in the future.
  private static func isScheduled(_ service: ClusterService, _ check: ImageCheck, now: Timestamp) -> Bool {
    guard let schedule = service.spec.imageUpdates?.schedule else { return false }
    guard let last = check.scheduledAt, last <= now else { return true }
    // Fall back to UTC if this machine has no data for the time zone. Backup schedules do the same.
    let timetable = (try? Timetable(schedule)) ?? (try? Timetable(JobSchedule(schedule.expression)))
    return timetable?.next(after: last).map { $0 <= now } ?? false
  }

  private static func isReady(_ check: ImageCheck, _ policy: ImageUpdatePolicy, now: Timestamp) -> Bool {
    guard check.state == .outdated, let since = check.newSince else { return false }
    // Allow 1% slack, or a daily check could miss a `minAge` of one day by a few seconds and wait another day.
    return now - since >= policy.minAge * 0.99 && !check.triedDigests.contains(check.tagDigest)
  }
}

extension StackUpdate.Change {
  init(_ check: ImageCheck) {
    self.init(service: check.service, image: check.image, from: check.runningDigest, to: check.tagDigest)
  }
}

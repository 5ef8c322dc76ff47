import ClusterModel
import ClusterStore

/// Decides which alerts are due for one receiver, and when to retry a failed delivery. Performs no I/O.
struct AlertOutbox {
  /// The limit on notices, which must all fit into one log entry. Further conditions wait until an earlier condition
  /// has ended.
  static let mostNotices = 100
  private static let heartbeatInterval = Duration.seconds(60)
  /// A condition counts as flapping if it recurs within this time after it ended. The recovery message of a flapping
  /// condition is delayed by at most this time.
  private static let flapWindow = Duration.seconds(3600)
  private static let longestRetryAfter = Duration.seconds(3600)
  /// After this long a critical condition is sent again.
  private static let reminderInterval = Duration.seconds(86_400)

  /// The in-memory copy of the receiver. Its `notices` and `failure` may be newer than the stored values, so alerts are
  /// not sent twice when a full disk blocks writes to the store.
  private(set) var receiver: AlertReceiver
  /// How long each notice's condition has been absent, by condition id. A new leader counts from zero.
  private var absences: [String: Duration] = [:]
  private var untilHeartbeat = Duration.zero

  init(_ receiver: AlertReceiver) { self.receiver = receiver }

  /// - Parameter unheard: workers that count as ready but have no session. Their stored state may be outdated.
  mutating func advance(_ history: ConditionHistory, unheard: Set<NodeID>, in view: StoreView, now: Timestamp) {
    if receiver.format == .heartbeat {
      untilHeartbeat -= history.step
      return
    }
    let present = Set(history.current.map(\.id))
    receiver.notices.removeAll { $0.condition.isNews && !present.contains($0.condition.id) }
    for (index, notice) in receiver.notices.enumerated() where notice.endedAt == nil {
      let condition = notice.condition
      let absence = (absences.removeValue(forKey: condition.id) ?? .zero) + history.step
      if present.contains(condition.id) { continue }
      if !unheard.isDisjoint(with: condition.nodes) || Conditions.isMasked(condition, in: view) { continue }
      if absence < max(recoveryHold, notice.isDelivered ? notice.flapHold : .zero) {
        absences[condition.id] = absence
      } else {
        receiver.notices[index].endedAt = now + absence * -1
        receiver.notices[index].isDelivered = false
        let note = view.withdrawalNote(for: condition)
        receiver.notices[index].condition.summary += note
        receiver.notices[index].isWithdrawn = !note.isEmpty
      }
    }
    for condition in history.current where wants(condition) && unheard.isDisjoint(with: condition.nodes) {
      let isEvent = condition.kind == FailoverConditions.failedOver || condition.isNews
      guard let entry = history.entries[condition.id], isEvent || entry.lasted >= receiver.after else { continue }
      raise(condition, isCritical: entry.criticalFor >= max(receiver.after, recoveryHold), now: now)
    }
  }

  /// - Returns: the notices to send now, which is an empty list for a heartbeat; nil if no request is due.
  func due(at now: Timestamp) -> [AlertNotice]? {
    // If `now` is before `lastAt`, the clock was set back, so ignore the back-off.
    if let failure = receiver.failure, now >= failure.lastAt, now < failure.retryAt { return nil }
    if receiver.format == .heartbeat { return untilHeartbeat <= .zero ? [] : nil }
    // Hold back the notice of a condition that is currently absent, until the condition either recurs or has been
    // absent long enough for a recovery message.
    let waiting = receiver.notices.filter { !$0.isDelivered && absences[$0.condition.id] == nil }
    return waiting.isEmpty ? nil : waiting
  }

  /// Marks the sent notices as delivered, except for any notice that changed during the request.
  mutating func delivered(_ sent: [AlertNotice]) {
    for (index, notice) in receiver.notices.enumerated() where sent.contains(notice) {
      receiver.notices[index].isDelivered = true
    }
    receiver.failure = nil
    untilHeartbeat = Self.heartbeatInterval
  }

  mutating func failed(_ error: DeliveryError, at now: Timestamp) {
    var failure = receiver.failure ?? DeliveryFailure(since: now)
    let longest = receiver.format == .heartbeat ? Self.heartbeatInterval : .seconds(300)
    let backoff = min(.seconds(2 << min(failure.count, 10)), longest)
    failure.count += 1
    failure.lastAt = now
    failure.retryAt = now + max(backoff, min(error.retryAfter, Self.longestRetryAfter))
    failure.reason = error.reason
    receiver.failure = failure
  }

  private var recoveryHold: Duration { min(max(receiver.after, .seconds(6)), .seconds(60)) }

  private func wants(_ condition: Condition) -> Bool {
    !condition.isSilenced && !condition.isExplained && condition.subject != .alert(receiver.name)
      && (receiver.stack.isEmpty || condition.stacks.contains(receiver.stack))
  }

  private mutating func raise(_ condition: Condition, isCritical: Bool, now: Timestamp) {
    var notice = AlertNotice(condition.withoutDetails)
    notice.raisedAt = now
    guard let index = receiver.notices.firstIndex(where: { $0.condition.id == condition.id }) else {
      return add(notice, now: now)
    }
    let last = receiver.notices[index]
    if let endedAt = last.endedAt {
      let gap = now - endedAt
      if last.isDelivered, gap < Self.flapWindow {
        notice.flapHold = min(max(.seconds(300), gap * 4), Self.flapWindow)
      }
    } else {
      let isReminderDue = last.isDelivered && now - (last.raisedAt ?? last.condition.since) >= Self.reminderInterval
      guard isCritical, last.condition.severity == .warning || isReminderDue else { return }
      notice.flapHold = last.flapHold
    }
    receiver.notices[index] = notice
  }

  /// Adds a notice if there is room. Old notices are dropped only here, so that an idle cluster writes nothing.
  private mutating func add(_ notice: AlertNotice, now: Timestamp) {
    // Limit the notices per subject, so that a failing backup server cannot crowd out notices about nodes and services.
    let similar = receiver.notices.count { $0.endedAt == nil && $0.condition.subject == notice.condition.subject }
    if similar >= Self.mostNotices / 4 { return }
    if notice.condition.isNews, receiver.notices.count(where: \.condition.isNews) >= Self.mostNotices / 2 { return }
    let isFull = receiver.notices.count >= Self.mostNotices
    receiver.notices.removeAll { old in
      guard old.isDelivered, let endedAt = old.endedAt else { return false }
      return isFull || now - endedAt >= Self.flapWindow
    }
    if receiver.notices.count < Self.mostNotices { receiver.notices.append(notice) }
  }
}

extension StoreView {
  /// Returns a suffix such as "; the service was deleted" for a recovery message. Without the suffix, the message would
  /// suggest that a deleted or stopped object works again.
  fileprivate func withdrawalNote(for condition: Condition) -> String {
    let subject = condition.subject
    if subject.kind == "backup" {
      guard let destination = backupDestinations.named(subject.name) else { return "; the destination was deleted" }
      // For a condition about a volume or a restore drill, the end of the condition id identifies the `BackupRecord`.
      let record = BackupRecord(String(condition.id.dropFirst("backup/\(subject.name)/".count)), at: destination.id)
      let hasRecord = condition.nodes.isEmpty && condition.stacks.isEmpty || backupRecords[record.id] != nil
      return hasRecord ? "" : "; that is no longer backed up"
    }
    if condition.kind == "update-failed" { return "; that image is no longer pending" }
    if condition.kind.hasPrefix("standby-") {
      guard let record = volume(named: subject.name) else { return "; the volume was deleted" }
      let hasStandby = record.standby != nil || standbyGroup(of: outermost(record).id) != nil
      return hasStandby ? "" : "; the standby was turned off"
    }
    if subject == .alert(subject.name) {
      return alertReceiver(named: subject.name) == nil ? "; the alert was deleted" : ""
    }
    if subject.isNode { return node(NodeID(subject.name)) == nil ? "; the node was removed" : "" }
    guard subject == .service(subject.name) else { return "" }
    guard let service = service(named: subject.name), !service.deleting else { return "; the service was deleted" }
    return service.isMeantToRun ? "" : "; the service was stopped"
  }
}

extension Condition {
  fileprivate var withoutDetails: Condition {
    var condition = self
    if !sendsDetail { condition.detail = "" }
    condition.sendsDetail = false
    condition.actions = []
    condition.nodes = Array(nodes.prefix(16))
    condition.services = Array(services.prefix(16))
    condition.stacks = Array(stacks.prefix(16))
    return condition
  }
}

package import ClusterModel
package import ClusterStore
import Orchestration
import WarrenAPI
package import WarrenProto

/// The state of one destination's backups. A pure function of the store and the time.
package struct BackupStatus {
  package enum State: String {
    case ok, pending, running, failed, incomplete, overdue, excluded
  }

  package struct Entry {
    package var name: String
    package var record: BackupRecord
    /// The volume or path; nil for the leader's own work, such as the state or an image.
    package var item: BackupPlan.Item?
    /// The stack of a volume or a drill.
    package var stack = ""
    package var state = State.ok
    package var reason = ""
    package var since = Timestamp.epoch
    /// Whether the data needs a backup, and cannot get one.
    var isLeftOut = false
  }

  let destination: BackupDestination
  package private(set) var entries: [Entry] = []
  /// The drill of each stack, sorted by the stack's name.
  package private(set) var drills: [Entry] = []
  package let check: BackupRecord
  private let now: Timestamp

  package init(of destination: BackupDestination, in view: StoreView, now: Timestamp) {
    self.destination = destination
    self.now = now
    var check = view.backupRecord(BackupRecord.check, at: destination.id)
    if check.error.isEmpty { check.error = check.progress?.failedRead?.error ?? "" }
    self.check = check
    let timing = BackupTiming(destination.schedule)
    for subject in [BackupRecord.state, BackupRecord.pruning, BackupRecord.check] {
      let record = subject == BackupRecord.check ? check : view.backupRecord(subject, at: destination.id)
      let entry = Entry(name: subject, record: record)
      if subject == BackupRecord.state || !entry.record.error.isEmpty { entries.append(judged(entry, timing, view)) }
    }
    let coverage = BackupCoverage(view)
    let leftOut = Set(coverage.leftOut(at: destination).map(\.item.volume.id))
    for covered in coverage.entries where covered.isIn(stack: destination.stack) {
      let volume = covered.item.volume
      let record = view.backupRecord(volume.id.rawValue, at: destination.id)
      var entry = Entry(name: volume.backupName, record: record, item: covered.item, stack: covered.item.stack)
      entry.reason = covered.exclusion ?? record.exclusion
      entry.isLeftOut = leftOut.contains(volume.id)
      if !entry.reason.isEmpty { entry.state = entry.isLeftOut ? .failed : .excluded }
      entries.append(entry.reason.isEmpty ? judged(entry, timing, view) : entry)
    }
    for record in view.backupRecords.filter({ $0.destinationID == destination.id }).sorted(on: \.subject) {
      if let name = record.imageName { entries.append(judged(Entry(name: name, record: record), timing, view)) }
      guard record.subject.hasPrefix(BackupRecord.drillPrefix) else { continue }
      let stack = String(record.subject.dropFirst(BackupRecord.drillPrefix.count))
      drills.append(judged(Entry(name: stack, record: record, stack: stack), nil, view))
    }
  }

  /// The data that needs a backup, and that no destination saves. Empty if there is no destination.
  package static func leftOut(in view: StoreView) -> [(item: BackupPlan.Item, reason: String)] {
    if view.backupDestinations.isEmpty { return [] }
    let coverage = BackupCoverage(view)
    let saved = view.backupDestinations.flatMap(coverage.covered).map(\.item)
    return coverage.leftOut(by: saved).map { ($0.item, $0.leftOutReason) }
  }

  private func judged(_ entry: Entry, _ timing: BackupTiming?, _ view: StoreView) -> Entry {
    var entry = entry
    let record = entry.record
    // A node's clock may be ahead, so cap the reported time of success at the time when the record was stored.
    let success = min(record.succeededAt ?? record.meta.createdAt, record.meta.updatedAt)
    let deadline = record.meta.version == 0 ? nil : timing?.deadline(after: success)
    if !record.error.isEmpty {
      entry.state = record.isIncomplete ? .incomplete : .failed
      entry.reason = record.error
      entry.since = record.meta.updatedAt
    } else if let deadline, deadline < now {
      let node = entry.item?.volume.nodeID
      entry.state = .overdue
      entry.reason =
        node.flatMap(view.obstacleToBackups) ?? node.flatMap(view.node)?.outdatedReason
        ?? (record.isRunning ? "it is still running" : "it has not run; try 'warren backup run'")
      entry.since = deadline
    } else if record.isRunning {
      entry.state = .running
    } else if record.succeededAt == nil {
      entry.state = .pending
    } else if timing != nil, let damage = check.damage, success >= damage.foundAt {
      entry.state = .failed
      entry.reason = "it was uploaded, but may share the damage; run 'warren backup repair \(destination.name)'"
      entry.since = record.meta.updatedAt
    } else {
      entry.reason = record.lastDataAt.map { "it is empty; it had data at \($0.inWholeSeconds)" } ?? record.warning
    }
    return entry
  }

  package var wire: Warren_V1_BackupStatus {
    var message = Warren_V1_BackupStatus()
    var shown = destination
    shown.sealedCredentials = []
    message.destination = shown.wire
    if let next = try? Timetable(destination.schedule).next(after: now) { message.nextRunAt = next.wire }
    message.destination.verifyEvery = destination.verifyEvery.wire
    message.entries = entries.map(\.wire)
    message.drills = drills.map(\.wire)
    message.check = check.wire
    return message
  }
}

extension BackupStatus.Entry {
  fileprivate var wire: Warren_V1_BackupStatus.Entry {
    .with {
      $0.name = name
      $0.nodeID = item?.volume.nodeID?.rawValue ?? ""
      $0.stack = stack
      $0.state = state.rawValue
      $0.reason = reason
      $0.leftOut = isLeftOut
      if state == .excluded { return }
      $0.method = item?.policy.wire.method ?? .unspecified
      $0.record = record.wire
    }
  }
}

extension StoreView {
  func obstacleToBackups(on id: NodeID) -> String? {
    guard let node = node(id) else { return "node \(id) was removed; restore or delete its volumes" }
    return node.state == .down ? "node \(id) is down; bring it back, or restore its volumes elsewhere" : nil
  }
}

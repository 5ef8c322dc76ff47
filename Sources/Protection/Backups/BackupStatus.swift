package import ClusterModel
package import ClusterStore
import Orchestration
import WarrenAPI
package import WarrenProto

/// How the backups of one destination stand. A pure function of the store and the time.
package struct BackupStatus {
  package enum State: String {
    case ok, pending, running, failed, incomplete, overdue, excluded
  }

  package struct Entry {
    package var name: String
    var record: BackupRecord
    /// Nil for the leader's subjects.
    package var item: BackupPlan.Item?
    package var state = State.ok
    package var reason = ""
    package var since = Timestamp.epoch
  }

  let destination: BackupDestination
  package private(set) var entries: [Entry] = []
  private let now: Timestamp

  package init(of destination: BackupDestination, in view: StoreView, now: Timestamp) {
    self.destination = destination
    self.now = now
    let timing = BackupTiming(destination.schedule)
    for subject in [BackupRecord.state, BackupRecord.pruning, BackupRecord.check] {
      let entry = Entry(name: subject, record: view.backupRecord(subject, at: destination.id))
      if subject == BackupRecord.state || !entry.record.error.isEmpty { entries.append(judged(entry, timing, view)) }
    }
    for covered in BackupCoverage(view).entries where covered.isIn(stack: destination.stack) {
      let volume = covered.item.volume
      let record = view.backupRecord(volume.id.rawValue, at: destination.id)
      var entry = Entry(name: volume.backupName, record: record, item: covered.item)
      if let exclusion = covered.exclusion {
        entry.state = .excluded
        entry.reason = exclusion
      }
      entries.append(entry.state == .excluded ? entry : judged(entry, timing, view))
    }
  }

  private func judged(_ entry: Entry, _ timing: BackupTiming?, _ view: StoreView) -> Entry {
    var entry = entry
    let record = entry.record
    // A node's clock may be ahead.
    let success = min(record.succeededAt ?? record.meta.createdAt, record.meta.updatedAt)
    let deadline = record.meta.version == 0 ? nil : timing?.deadline(after: success)
    if !record.error.isEmpty {
      entry.state = record.isIncomplete ? .incomplete : .failed
      entry.reason = record.error
      entry.since = record.meta.updatedAt
    } else if let deadline, deadline < now {
      entry.state = .overdue
      entry.reason =
        entry.item?.volume.nodeID.flatMap(view.obstacleToBackups)
        ?? (record.isRunning ? "it is still running" : "it has not run; try 'warren backup run'")
      entry.since = deadline
    } else if record.isRunning {
      entry.state = .running
    } else if record.succeededAt == nil {
      entry.state = .pending
    }
    return entry
  }

  package var wire: Warren_V1_BackupStatus {
    var message = Warren_V1_BackupStatus()
    var shown = destination
    shown.sealedCredentials = []
    message.destination = shown.wire
    if let next = try? Timetable(destination.schedule).next(after: now) { message.nextRunAt = next.wire }
    message.entries = entries.map { entry in
      .with {
        $0.name = entry.name
        $0.nodeID = entry.item?.volume.nodeID?.rawValue ?? ""
        $0.state = entry.state.rawValue
        $0.reason = entry.reason
        if entry.state == .excluded { return }
        $0.method = entry.item?.policy.wire.method ?? .unspecified
        $0.record = entry.record.wire
      }
    }
    return message
  }
}

extension StoreView {
  func obstacleToBackups(on id: NodeID) -> String? {
    guard let node = node(id) else { return "node \(id) was removed; restore or delete its volumes" }
    if node.description.featureLevel < .safeguards { return "node \(id) is too old for backups; upgrade Warren there" }
    return node.state == .down ? "node \(id) is down; bring it back, or restore its volumes elsewhere" : nil
  }
}

import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

extension Warren_V1_BackupStatus {
  /// The destination's settings as indented lines, each ending in a newline.
  var settings: String {
    let schedule = destination.schedule
    let zone = schedule.timeZone.isEmpty ? "UTC" : schedule.timeZone
    let scope = destination.stack.isEmpty ? "all stacks and services" : "stack \(destination.stack)"
    return """
        Repository: \(destination.repository)
        Covers: the cluster's state, loaded images, and the present and future volumes and paths of \(scope)
        Schedule: \(schedule.expression) (\(zone)), next at \(nextRunAt.rfc3339)
        Keep: \(destination.keep)
        Max freeze: \(Duration(wire: destination.maxFreeze) / .seconds(1))s

      """ + upkeep.map { "  \($0)\n" }.joined()
  }

  /// The status lines for verification, test restores, bandwidth and damage.
  private var upkeep: [String] {
    var lines = [
      "Verify: \(verification)", "Drill: \(destination.drillSchedule.isEmpty ? "never" : destination.drillSchedule)",
    ]
    lines += drills.filter { $0.state != "pending" }.map {
      let verdict = $0.state != "ok" ? "failed" : $0.record.incomplete ? "passed only in part" : "passed"
      return "  \($0.stack): \(verdict) \(TimeText.age(of: $0.record.attemptedAt)) ago"
    }
    if destination.bandwidth > 0 { lines.append("Bandwidth: \(ByteCount.text(destination.bandwidth)) per second") }
    if destination.repository.hasPrefix("rest:") {
      lines.append("Prune: never by itself; turn the server's --append-only off, and run 'warren backup prune'")
    }
    if check.hasDamage { lines.append("DAMAGED: run 'warren backup repair \(destination.name)'") }
    return lines
  }

  private var verification: String {
    let period = Duration(wire: destination.verifyEvery)
    let progress = check.progress
    var parts = [
      period == .zero
        ? "never" : "all data is read every \(DurationText.format(period)), which cloud storage may charge for"
    ]
    if progress.partsRead > 0 {
      parts.append(
        "part \(progress.partsRead) of \(progress.parts) was read \(TimeText.age(of: progress.partReadAt)) ago")
    }
    if progress.hasAllReadAt { parts.append("last completed \(TimeText.age(of: progress.allReadAt)) ago") }
    return parts.joined(separator: "; ")
  }
}

extension Warren_V1_PutBackupDestinationResponse {
  var summary: String {
    let tried = triedNodes.isEmpty ? "" : "  Tried from: \(triedNodes.joined(separator: ", "))\n"
    let excluded = status.entries.filter { $0.state == "excluded" || $0.leftOut }.map { "  \($0.name): \($0.reason)\n" }
    return status.settings + tried + (excluded.isEmpty ? "" : "\nNot covered:\n" + excluded.joined())
  }
}

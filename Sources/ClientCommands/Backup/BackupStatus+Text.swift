import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

extension Warren_V1_BackupStatus {
  /// Indented lines, each with its newline.
  var settings: String {
    let schedule = destination.schedule
    let zone = schedule.timeZone.isEmpty ? "UTC" : schedule.timeZone
    let scope = destination.stack.isEmpty ? "all stacks and services" : "stack \(destination.stack)"
    return """
        Repository: \(destination.repository)
        Covers: the cluster's state, and the present and future volumes and relative paths of \(scope)
        Schedule: \(schedule.expression) (\(zone)), next at \(nextRunAt.rfc3339)
        Keep: \(destination.keep)
        Max freeze: \(Duration(wire: destination.maxFreeze) / .seconds(1))s

      """
  }
}

extension Warren_V1_PutBackupDestinationResponse {
  var summary: String {
    let tried = triedNodes.isEmpty ? "" : "  Tried from: \(triedNodes.joined(separator: ", "))\n"
    let excluded = status.entries.filter { $0.state == "excluded" }.map { "  \($0.name): \($0.reason)\n" }
    return status.settings + tried + (excluded.isEmpty ? "" : "\nNot covered:\n" + excluded.joined())
  }
}

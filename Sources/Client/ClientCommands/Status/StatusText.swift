import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

/// The output of `warren status`. It shows absolute times instead of ages, so that `--watch` reprints only when
/// something has changed.
enum StatusText {
  /// How many problems and incidents to list, so that the output fits a 24-line terminal.
  private static let mostInFull = 5
  private static let mostInBrief = 10
  private static let mostIncidents = 5
  private static let mostLosses = 3
  private static let mostResumptions = 3

  static func render(_ status: Warren_V1_GetStatusResponse, all: Bool) -> String {
    let size = "\(counted(status.nodes, "node")), \(counted(status.services, "service"))"
    let total = status.conditions.count + Int(status.omitted)
    let stopped = status.drainedServices.isEmpty ? "" : ", of which a drain has stopped \(status.drainedServices.count)"
    var lines = [status.healthy ? "✓ Healthy: \(size)\(stopped)" : "✗ \(counted(total, "condition")): \(size)"]
    let shown = status.conditions.prefix(all ? total : mostInBrief)
    let isFull = all || total <= mostInFull
    let indent = String(repeating: " ", count: 10)
    for condition in shown {
      let severity = condition.severity == .critical ? "CRITICAL" : "WARNING "
      lines.append("\(severity)  \(condition.summary)\(condition.silenced ? " (silenced)" : "")")
      if isFull, !condition.detail.isEmpty { lines.append(indent + condition.detail) }
      if isFull { lines.append("\(indent)Since: \(TimeText.wholeSeconds(condition.since))") }
      lines.append("\(indent)Next: \(condition.nextStep)")
    }
    if total > shown.count { lines.append("and \(total - shown.count) more") }
    if !isFull { lines.append("For times and details: warren status --all") }
    let incidents = (status.incidents + status.failedWork + status.outages).sorted {
      $0.lastAt.seconds > $1.lastAt.seconds
    }
    if !incidents.isEmpty { lines.append(describe(incidents)) }
    if !status.rebootingNodes.isEmpty {
      let nodes = status.rebootingNodes.joined(separator: ", ")
      lines.append("Rebooting: \(nodes); tasks with data wait for up to 10 minutes")
    }
    if let first = status.drainedNodes.first {
      let nodes = status.drainedNodes.joined(separator: ", ")
      lines.append("Drained: \(nodes); to take tasks again: warren node activate \(first)")
    }
    if !status.drainedServices.isEmpty { lines.append("Stopped by a drain: \(status.drainedServices.abridgedList)") }
    if !status.skippedStacks.isEmpty {
      let stacks = status.skippedStacks.map { "\($0.name) (\($0.follow.trimmingPrefix("skipped: ")))" }
      lines.append("Not deployed from git: \(stacks.abridgedList)")
      let resumable = status.skippedStacks.filter { !$0.resume.isEmpty }.prefix(all ? .max : mostResumptions)
      lines += resumable.map { "  To resume \($0.name): \($0.resume)" }
    }
    lines += status.silences.map { "Silenced: \(describe($0))" }
    if status.hasForecast { lines += losses(status.forecast, inFull: all || total == 0) }
    lines += gaps(status.gaps, inFull: all || total == 0)
    return lines.map { TextTable.singleLine($0) + "\n" }.joined()
  }

  private static func describe(_ incidents: [Warren_V1_Incident]) -> String {
    let texts = incidents.prefix(mostIncidents).map { incident in
      guard incident.nodeID.isEmpty else {
        let length = DurationText.format(Duration(wire: incident.length))
        return "node \(incident.nodeID) went down without a shutdown"
          + (incident.count == 1 ? "" : " \(incident.count) times") + " and was away for about \(length)"
      }
      let what = incident.action == "memory-kill" ? "had a process killed for memory" : incident.action
      let subject = incident.work.isEmpty ? incident.service : "the \(incident.work)"
      return "\(subject) \(what)" + (incident.count == 1 ? "" : " \(incident.count) times")
    }
    let more = incidents.count > texts.count ? ", and \(incidents.count - texts.count) more" : ""
    return
      "Last day: \(texts.joined(separator: ", "))\(more); "
      + "see 'warren events --notable --since 24h' and 'warren stats --since 24h'"
  }

  /// Formats what the loss of each node would stop. Unless `inFull` is set, it names only the nodes.
  private static func losses(_ forecast: Warren_V1_LossSummary, inFull: Bool) -> [String] {
    let see = "see: warren node losses"
    if forecast.losses.isEmpty { return forecast.outdated ? ["The forecast of losses is outdated; \(see)"] : [] }
    let age = forecast.outdated ? " (outdated)" : ""
    guard inFull else { return ["Not to be lost\(age): \(forecast.losses.map(\.nodeID).abridgedList); \(see)"] }
    let lines = forecast.losses.prefix(mostLosses).map { loss in
      let harms = [(loss.names(with: .stops), "stop"), (loss.names(with: .startsEmpty), "start without data")]
      let texts = harms.filter { !$0.0.isEmpty }.map { "\($0.abridged(to: 4)) would \($1)" }
      return "  \(loss.nodeID): \(texts.joined(separator: "; "))"
    }
    let more = forecast.losses.count + Int(forecast.omitted) - lines.count
    return ["If a node is lost\(age); \(see)"] + lines + (more > 0 ? ["  and \(counted(more, "more node"))"] : [])
  }

  /// Formats the "Not protected" section. Unless `inFull` is set, it shows only a count, to save space on the screen.
  private static func gaps(_ gaps: [Warren_V1_ProtectionGap], inFull: Bool) -> [String] {
    if gaps.isEmpty { return [] }
    guard inFull else { return ["Not protected: \(counted(gaps.count, "gap")); see: warren status --all"] }
    return ["Not protected:"] + gaps.flatMap { ["  \($0.summary)", "    \($0.nextStep)"] }
  }

  static func describe(_ silence: Warren_V1_AlertSilence) -> String {
    "\(ConditionSubject(wire: silence.subject)), until \(TimeText.wholeSeconds(silence.until))"
  }
}

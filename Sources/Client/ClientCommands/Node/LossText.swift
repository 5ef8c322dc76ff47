import ClusterModel
import CommandKit
import WarrenAPI
import WarrenProto

/// A node's forecast as `node losses` and `node drain --dry-run` print it.
enum LossText {
  /// With more nodes than this, the one that matters can scroll off the screen, so a last line names it.
  private static let mostWithoutSummary = 9

  static func render(_ losses: [Warren_V1_NodeLoss], inFull: Bool) -> String {
    let text = losses.map { render($0, event: "is lost", inFull: inFull) }.joined()
    guard losses.count > mostWithoutSummary else { return text }
    let needed = losses.filter(\.stopsApplication).map(\.nodeID)
    let summary = needed.isEmpty ? "If any one node is lost: nothing stops" : "Not to be lost: \(needed.abridgedList)"
    return text + summary + "\n"
  }

  /// - Parameters:
  ///   - event: what happens to the node, such as `is lost`.
  ///   - inFull: whether to list what the event does not touch, instead of counting it.
  static func render(_ loss: Warren_V1_NodeLoss, event: String, inFull: Bool) -> String {
    let stopped = loss.names(with: .stops)
    let result =
      stopped.isEmpty ? "nothing stops" : "\(stopped.abridged(to: 3)) \(stopped.count == 1 ? "stops" : "stop")"
    var lines = ["\(loss.stopsApplication ? "✗" : "✓") If \(loss.nodeID) \(event): \(result)"]
    if !loss.keepsQuorum { lines.append("  The managers then have no quorum: nothing can be changed or replaced") }
    let shown = loss.effects.filter { inFull || $0.outcome != .serves || !$0.reason.isEmpty || !$0.awaits.isEmpty }
    let width = min(shown.map(\.name.count).max() ?? 0, 32)
    for effect in shown {
      let padding = String(repeating: " ", count: max(width - effect.name.count, 0))
      lines.append("  \(effect.name)\(padding)  \(describe(effect))")
      if !effect.advice.isEmpty { lines.append("\(String(repeating: " ", count: width + 4))Next: \(effect.advice)") }
    }
    let untouched = loss.effects.count - shown.count
    if untouched > 0, !shown.isEmpty {
      lines.append("  \(untouched) more \(untouched == 1 ? "keeps" : "keep") serving")
    }
    return lines.map { TextTable.singleLine($0) + "\n" }.joined()
  }

  private static func describe(_ effect: Warren_V1_LossEffect) -> String {
    let target = effect.nodeIds.isEmpty ? "elsewhere" : "on \(effect.nodeIds.abridged(to: 3))"
    let time = DurationText.format(Duration(wire: effect.writesAtStake))
    let stake = effect.hasWritesAtStake ? "about \(time) of writes are" : "no write is"
    let verdict =
      switch effect.outcome {
      case .serves: effect.kind == "job" ? "keeps its schedule" : "keeps serving"
      case .stays: "stays and keeps running"
      case .moves:
        effect.kind == "address" ? "moves to \(effect.nodeIds.joined(separator: " or "))" : "starts \(target)"
      case .failsOver: "fails over and starts \(target); \(stake) at stake"
      case .startsEmpty: "starts without its data \(target)"
      case .stops: "stops (\(effect.cause))"
      }
    let awaits = effect.awaits.isEmpty ? "" : "; it depends on \(effect.awaits.abridgedList), which would stop"
    return verdict + (effect.reason.isEmpty ? "" : ": \(effect.reason)") + awaits
  }
}

extension Warren_V1_NodeLoss {
  var stopsApplication: Bool { effects.contains { $0.outcome == .stops && $0.kind != "dashboard" } }
}

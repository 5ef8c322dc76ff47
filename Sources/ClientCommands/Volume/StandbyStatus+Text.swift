import ClusterModel
import WarrenAPI
import WarrenProto

extension Warren_V1_StandbyStatus {
  /// `n2:12s`, or the state in place of an age. One word, for a table.
  var cell: String {
    [nodeID, hasAge ? DurationText.format(Duration(wire: age)) : state].filter { !$0.isEmpty }.joined(separator: ":")
  }

  /// Nil when all is well.
  var note: String? {
    if !reason.isEmpty { return "standby \(state): \(reason)" }
    return failoverObstacle.isEmpty ? nil : "could not fail over: \(failoverObstacle)"
  }

  /// Labels and values; none for a volume without a standby.
  var details: [(String, String)] {
    if state.isEmpty { return [] }
    let place = nodeID.isEmpty ? "on no node yet" : "on \(nodeID)"
    let maxLoss = DurationText.format(Duration(wire: policy.maxLoss))
    let mode = policy.failover == .auto ? "auto, if the standby is younger than \(maxLoss)" : "manual"
    let lines = [
      ("Standby", "\(place), copied every \(DurationText.format(Duration(wire: policy.interval)))"),
      ("Standby age", hasAge ? DurationText.format(Duration(wire: age)) : "no copy yet"),
      ("Failover", "\(mode); \(StandbyPolicy.lossWarning)"),
    ]
    return lines + (volumes.count > 1 ? [("Copied together", volumes.joined(separator: ", "))] : [])
  }
}

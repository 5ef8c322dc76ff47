import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Warren_V1_StandbyStatus {
  /// A table cell with the standby copy's node and age, such as `n2:12s`. If it has no age, its state is shown instead.
  /// The lag of a streamed log follows, as in `n2:40s,wal:1s`, unless the age already counts from the log.
  var cell: String {
    let ageText = hasAge ? DurationText.format(Duration(wire: age)) : state
    let cell = [nodeID, ageText].filter { !$0.isEmpty }.joined(separator: ":")
    guard hasWalLag else { return cell }
    return walLag == age ? "\(cell),wal" : "\(cell),wal:\(DurationText.format(Duration(wire: walLag)))"
  }

  /// A table cell that says how long ago the standby copy was last verified, or else `differed` or `never`.
  var verifiedCell: String {
    if state.isEmpty { return "" }
    if verification.differenceCount > 0 { return "differed" }
    return verification.hasVerifiedAt ? TimeText.age(of: verification.verifiedAt) : "never"
  }

  private var verifiedText: String {
    let result = ReplicaVerification(wire: verification)
    let last = result.verifiedAt == nil ? "never" : TimeText.wholeSeconds(verification.verifiedAt)
    return result.differenceCount == 0 ? last : "\(last); since then it has differed in \(result.differenceList)"
  }

  private var roomText: String {
    let size = "\(ByteCount.text(sizeBytes)) of data, \(ByteCount.text(sizeBytes &* 2)) on ext4; "
    return (sizeBytes > 0 ? size : "") + StandbyPolicy.roomNote
  }

  /// The standby's problem, or nil if it has none.
  var note: String? {
    if !reason.isEmpty { return "standby \(state): \(reason)" }
    if !failoverObstacle.isEmpty { return "would not fail over: \(failoverObstacle)" }
    return walProblem.isEmpty ? nil : "the log does not stream: \(walProblem)"
  }

  private var manualText: String { manualReason.isEmpty ? "manual" : "manual (\(manualReason))" }

  /// Like `details`, for shared storage, of which nothing is copied.
  var detailsWithoutCopy: [(String, String)] {
    if state.isEmpty { return [] }
    let mode = policy.failover == .manual ? "\(manualText), which does not stop the old writers" : "auto"
    return [("Standby", "\(nodeID.isEmpty ? "on no node yet" : "on \(nodeID)"), without a copy"), ("Failover", mode)]
  }

  /// The labels and values that describe the standby; empty if the volume has none.
  var details: [(String, String)] {
    if state.isEmpty { return [] }
    let place = nodeID.isEmpty ? "on no node yet" : "on \(nodeID)"
    let maxLoss = DurationText.format(Duration(wire: policy.maxLoss))
    let mode =
      switch policy.failover {
      case .auto: "auto, if the standby is younger than \(maxLoss)"
      case .manual: manualText
      default: "by itself if that loses nothing, otherwise by command"
      }
    let limit = policy.bandwidth > 0 ? ", at up to \(ByteCount.text(policy.bandwidth))/s" : ""
    let streams = policy.wal && state == "ok" && hasWalLag && walProblem.isEmpty
    let isRare = streams && walLag == age && !policy.keepsInterval
    let interval = isRare ? StandbyPolicy.intervalWithWAL : Duration(wire: policy.interval)
    var lines = [
      ("Standby", "\(place), copied every \(DurationText.format(interval))\(limit)"),
      ("Standby age", hasAge ? DurationText.format(Duration(wire: age)) : "no copy yet"),
      ("Verified", verifiedText), ("Room", roomText),
      ("Failover", "\(mode); \(streams ? StandbyPolicy.walLossWarning : StandbyPolicy.lossWarning)"),
    ]
    if policy.wal {
      let lag = DurationText.format(Duration(wire: walLag))
      lines.insert(("Database log", streams ? "streams, at most \(lag) behind" : "does not stream"), at: 2)
    }
    return lines + (volumes.count > 1 ? [("Copied together", volumes.joined(separator: ", "))] : [])
  }
}

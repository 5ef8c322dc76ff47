import ClusterModel
import CommandKit
import SwiftProtobuf
import WarrenAPI
import WarrenProto

extension Warren_V1_StandbyStatus {
  /// A table cell with the standby copy's node and age, such as `n2:12s`. If it has no age, its state is shown instead.
  /// A standby server is `n2:sync`, or else `n2:1s,wal`.
  var cell: String {
    if inSync { return "\(nodeID):sync" }
    let ageText = hasAge ? DurationText.format(Duration(wire: age)) : state
    let cell = [nodeID, ageText].filter { !$0.isEmpty }.joined(separator: ":")
    return hasWalLag ? "\(cell),wal" : cell
  }

  /// A table cell that says how long ago the standby copy was last verified, or else `differed` or `never`.
  var verifiedCell: String {
    if state.isEmpty || hasWalLag { return "" }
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
    let interval = DurationText.format(Duration(wire: policy.interval))
    let kind = hasWalLag ? "a PostgreSQL server" : "copied every \(interval)\(limit)"
    let loss = inSync ? "no commit is lost" : hasWalLag ? StandbyPolicy.walLossWarning : StandbyPolicy.lossWarning
    let lines = [
      ("Standby", nodeID.isEmpty ? place : "\(place), \(kind)"),
      ("Standby age", hasAge ? DurationText.format(Duration(wire: age)) : "no copy yet"),
      ("Commits", inSync ? "in sync" : asyncReason.isEmpty ? "" : "asynchronous, because \(asyncReason)"),
      ("Verified", hasWalLag ? "" : verifiedText), ("Room", roomText), ("Failover", "\(mode); \(loss)"),
      ("Not kept", notKept.joined(separator: "; ")),
    ].filter { !$0.1.isEmpty }
    return lines + (volumes.count > 1 ? [("Copied together", volumes.joined(separator: ", "))] : [])
  }
}

import ClusterModel
import ClusterSecurity
import WarrenAPI
import WarrenProto

/// Refuses a joining machine with an incompatible API version or a wrong clock, before anything about it is stored.
enum JoinerCheck {
  static func check(
    _ request: Warren_V1_JoinClusterRequest, of node: ClusterNode, by manager: ManagerAPI.Identity, now: Timestamp
  ) throws(WarrenError) {
    let newest = max(request.apiVersion, 1)
    let oldest = max(request.oldestApiVersion, 1)
    let spoken = APIVersion.spoken
    guard oldest <= spoken.upperBound, newest >= spoken.lowerBound else {
      throw WarrenError(
        .failedPrecondition,
        "node \(node.id) is of warren \(node.description.warrenVersion), which speaks version \(newest) of the API, and manager \(manager.node) of warren "
          + "\(manager.version), which speaks version \(spoken.upperBound); install the same version here and there, then join again"
      )
    }
    guard request.hasSentAt else { return }
    let difference = ClockDifference(there: Timestamp(wire: request.sentAt), here: now)
    guard difference.isBearable else {
      throw WarrenError(
        .failedPrecondition,
        "the clock of node \(node.id) is \(difference.words) that of manager \(manager.node), so certificates would not be valid in time; "
          + ClockDifference.remedy)
    }
  }
}

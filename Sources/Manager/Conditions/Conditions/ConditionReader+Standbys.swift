package import ClusterModel
package import ClusterStore
import DataRules
import Protection
import WarrenAPI
package import WarrenProto

extension ConditionReader {
  /// The standby status of each volume that has a standby, or is to get one.
  package func standbys(in view: StoreView, now: Timestamp) -> [VolumeID: Warren_V1_StandbyStatus] {
    var answers: [VolumeID: Warren_V1_StandbyStatus] = [:]
    for volume in view.volumes {
      guard let policy = volume.standby, volume.obstacleToStandby == nil else { continue }
      answers[volume.id] = .with {
        $0.state = StandbyStatus.State.pending.rawValue
        $0.reason = volume.hasData ? "a node is being chosen" : "the volume has no data yet"
        $0.policy = policy.wire
      }
    }
    for status in StandbyStatus.all(in: view, reports: replicas.reports(of: view.standbyGroups, now: now), now: now) {
      let answer = status.wire(in: view)
      for id in status.group.members.keys { answers[id] = answer }
    }
    return answers
  }

  /// The standby of each volume, by name. Empty on a follower.
  package func standbyFigures(in view: StoreView, now: Timestamp) -> [String: StandbyFigures] {
    var figures: [String: StandbyFigures] = [:]
    let reports = replicas.reports(of: view.standbyGroups, now: now)
    for status in StandbyStatus.all(in: view, reports: reports, now: now) where status.report != nil {
      let streams = status.group.policy.wal.isRequired || status.replica?.walAge != nil || status.walProblem != nil
      for volume in view.volumes(of: status.group) {
        figures[volume.name] = StandbyFigures(replica: status.replica, isInSync: streams ? status.isInSync : nil)
      }
    }
    return figures
  }
}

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

  /// The age of each volume's standby, by name; nil for a volume without a copy. Empty on a follower.
  package func standbyAges(in view: StoreView, now: Timestamp) -> [String: Duration?] {
    ages(in: view, now: now, of: { _ in true }, \.age)
  }

  /// Like `standbyAges`, for the streamed logs of the volumes whose standbys ask for one.
  package func walLags(in view: StoreView, now: Timestamp) -> [String: Duration?] {
    ages(in: view, now: now, of: \.streamsWAL, \.walAge)
  }

  private func ages(
    in view: StoreView, now: Timestamp, of isIncluded: (StandbyPolicy) -> Bool, _ age: (Replica) -> Duration?
  ) -> [String: Duration?] {
    var ages: [String: Duration?] = [:]
    let reports = replicas.reports(of: view.standbyGroups, now: now)
    for status in StandbyStatus.all(in: view, reports: reports, now: now)
    where status.report != nil && isIncluded(status.group.policy) {
      for volume in view.volumes(of: status.group) {
        ages.updateValue(status.replica.flatMap(age), forKey: volume.name)
      }
    }
    return ages
  }
}

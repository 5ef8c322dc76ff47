import ClusterModel
import VolumeStorage

extension StandbyPlan {
  var dataIDs: Set<String> { Set(volumes.map(\.dataID)) }

  /// Changes with the replica that the primary sends to.
  var replicaName: String { "\(epoch) \(standbyNode ?? "") \(dataIDs.sorted().joined(separator: " "))" }

  /// By data id: what the standby's node may have of each member from before the primary changed.
  var seeds: [String: ReplicaSeed] {
    volumes.reduce(into: [:]) { seeds, volume in
      guard let former = group.formerMembers[volume.id] else { return }
      seeds[volume.dataID] = ReplicaSeed(dataID: former, hostPath: standbyNode.flatMap(volume.formerPath))
    }
  }

  /// Whether the next copy should not wait for its time.
  func needsCopy(after old: StandbyPlan) -> Bool {
    policy != old.policy || volumes.map(\.hasData) != old.volumes.map(\.hasData)
  }

  /// Whether a copy that began under the old plan may go on.
  func continues(_ old: StandbyPlan) -> Bool {
    epoch == old.epoch && generation == old.generation && dataIDs == old.dataIDs && isPromoting == old.isPromoting
  }
}

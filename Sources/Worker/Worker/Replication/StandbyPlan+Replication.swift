import ClusterModel
import VolumeStorage

extension StandbyPlan {
  var dataIDs: Set<String> { Set(volumes.map(\.dataID)) }

  /// Identifies the replica that the primary sends to. It changes with the epoch, the standby's node or the members.
  var replicaName: String { "\(epoch) \(standbyNode ?? "") \(dataIDs.sorted().joined(separator: " "))" }

  /// The places on the standby's node that may hold each member's data from before the primary changed, by data id.
  /// rsync then sends only the differences.
  var seeds: [String: ReplicaSeed] {
    volumes.reduce(into: [:]) { seeds, volume in
      guard let former = group.formerMembers[volume.id] else { return }
      seeds[volume.dataID] = ReplicaSeed(dataID: former, hostPath: standbyNode.flatMap(volume.formerPath))
    }
  }

  /// Whether the change from `old` makes a copy due at once.
  func needsCopy(after old: StandbyPlan) -> Bool {
    policy != old.policy || volumes.map(\.hasData) != old.volumes.map(\.hasData)
  }

  /// Whether a transfer that began under the `old` plan may continue under this plan.
  func continues(_ old: StandbyPlan) -> Bool {
    epoch == old.epoch && generation == old.generation && dataIDs == old.dataIDs && isPromoting == old.isPromoting
  }
}

import ClusterModel

extension StandbyPlan {
  var dataIDs: Set<String> { Set(volumes.map(\.dataID)) }

  /// Whether the next copy should not wait for its time.
  func needsCopy(after old: StandbyPlan) -> Bool {
    policy != old.policy || volumes.map(\.hasData) != old.volumes.map(\.hasData)
  }

  /// Whether a copy that began under the old plan may go on.
  func continues(_ old: StandbyPlan) -> Bool {
    epoch == old.epoch && generation == old.generation && dataIDs == old.dataIDs && isPromoting == old.isPromoting
  }
}

package import ClusterModel

extension Sequence<ClusterNode> {
  /// The managers that the quorum cannot lose: every Raft member, up or down, if there are fewer than three.
  package var vitalManagers: Set<NodeID> {
    let managers = filter(\.holdsLog).map(\.id)
    return managers.count >= 3 ? [] : Set(managers)
  }
}

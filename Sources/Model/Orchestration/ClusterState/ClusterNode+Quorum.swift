package import ClusterModel

extension Sequence<ClusterNode> {
  /// The managers that are each essential for the quorum. All Raft members are counted, including those that are down.
  package var vitalManagers: Set<NodeID> {
    let managers = filter(\.holdsLog).map(\.id)
    return managers.count >= 3 ? [] : Set(managers)
  }
}

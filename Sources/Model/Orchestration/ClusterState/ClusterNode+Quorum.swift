package import ClusterModel

extension Sequence<ClusterNode> {
  /// The managers whose loss alone would cost the quorum. All Raft members count, including those that are down now.
  package var vitalManagers: Set<NodeID> {
    let managers = filter(\.holdsLog).map(\.id)
    return managers.count >= 3 ? [] : Set(managers)
  }
}

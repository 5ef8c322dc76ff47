package import ClusterModel

extension Sequence<ClusterNode> {
  /// The managers without which there is no quorum. It counts members, also those that are down for now.
  package var vitalManagers: Set<NodeID> {
    let managers = filter(\.holdsLog).map(\.id)
    return managers.count >= 3 ? [] : Set(managers)
  }
}

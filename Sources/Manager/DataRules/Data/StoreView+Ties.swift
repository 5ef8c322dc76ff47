package import ClusterModel
package import ClusterStore
package import Orchestration

// The inputs of `Ties` and `Fit`, from the store.
extension StoreView {
  package func ties(of task: ClusterTask) -> Ties {
    let sharesNetwork = !task.spec.networkOf.isEmpty || isNetworkOwner(task.serviceName)
    let inNetwork = sharesNetwork ? DataGraph(self).tieInNetwork(of: task) : nil
    return Ties(of: task, service: service(task.serviceID)?.spec, inNetwork: inNetwork)
  }

  /// Why the group would not start on the node as it is now, beside its tasks and the room that failovers hold.
  package func obstacle(to group: Fit, on node: ClusterNode, waiving waived: Set<Fit.Waiver> = []) -> String? {
    group.obstacle(on: node, beside: tasks(onNode: node.id), claims: FailoverRoom.claims(in: self), waiving: waived)
  }
}

extension Fit {
  /// - Parameter records: the data that goes to the node along with these slots.
  package init(_ users: [DataGraph.User], moving records: [ClusterVolume] = []) {
    self.init(slots: users.map { ($0.service, $0.slot) }, moving: PathRecords(records))
  }
}

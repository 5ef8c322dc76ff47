package import ClusterModel
package import ClusterStore
package import Orchestration

/// Says which standby groups claim room for their services (`RoomClaim`), and which would find none. Pure.
package enum FailoverRoom {
  /// The claims of the groups that have just failed over, and then of those whose primary is lost or shutting down.
  /// - Parameter lost: a node that counts as lost too.
  package static func claims(in view: StoreView, losing lost: NodeID? = nil) -> [RoomClaim] {
    let groups = view.standbyGroups.filter { $0.move == nil }.sorted(on: \.id)
    let isLost = { (group: StandbyGroup) in
      group.primary == lost || !view.hasPrimary(group) || view.node(group.primary)?.isRebooting == true
    }
    let arrived = groups.filter { !isLost($0) && $0.lastFailover?.to == $0.primary }
    let expected = groups.filter { group in
      let waitsForReboot = group.policy.failover == .manual && view.node(group.primary)?.isRebooting == true
      return isLost(group) && view.isReady(group.standbyNode) && (!waitsForReboot || group.primary == lost)
    }
    if arrived.isEmpty, expected.isEmpty { return [] }
    let graph = DataGraph(view)
    func claim(of group: StandbyGroup, on node: NodeID, since failover: Timestamp?) -> RoomClaim? {
      let slots = StandbyPlacement(view.volumes(of: group), graph: graph, in: view).users.filter { user in
        let service = user.service
        guard user.slot > 0, service.dataSlots.contains(user.slot), service.isMeantToRun, service.spec.schedule == nil
        else { return false }
        // A later update of the service is an ordinary one.
        return !view.tasks(ofService: service.id).contains {
          $0.slot == user.slot && $0.nodeID == node && $0.isPlaced
            && ($0.isMeantToRun || failover != nil && $0.retiredAt ?? .epoch > failover ?? .epoch)
        }
      }
      return RoomClaim(
        of: group.id, for: slots, on: node, isDue: failover != nil, among: view.services,
        tasksOnNode: view.tasks(onNode: node))
    }
    return arrived.compactMap { claim(of: $0, on: $0.primary, since: $0.lastFailover?.at) }
      + expected.compactMap { group in group.standbyNode.flatMap { claim(of: group, on: $0, since: nil) } }
  }

  /// Why the group's services would not start on the standby's node, even after other tasks have made way.
  package static func shortage(
    of group: StandbyGroup, in view: StoreView, now: Timestamp
  ) -> (text: String, cause: LossCause)? {
    let claims = claims(in: view, losing: group.primary)
    guard claims.contains(where: { $0.group == group.id }) else { return nil }
    let others = view.nodes.filter { $0.id != group.primary }
    return RoomClaim.shortages(of: claims, tasks: view.tasks, nodes: others, now: now)[group.id]
  }
}

package import ClusterModel
package import ClusterStore
import ManagerCore

/// What a failover and a move do to a group when its data changes nodes.
package enum StandbyGroups {

  /// Stops the tasks that have to follow this data to its node, also those that only share a user's network.
  package static func stopFollowers(
    of records: [ClusterVolume], to node: NodeID, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    for user in StandbyPlacement(records, in: transaction.view).users where user.slot > 0 {
      let placed = transaction.view.placedTasks(of: user.service)
      try VolumeRecords.stop(placed.filter { $0.slot == user.slot && $0.nodeID != node }, now: now, in: &transaction)
    }
  }

  /// Makes the node that has a group's data now its primary, under a new epoch.
  package static func swapRoles(
    of id: StandbyGroupID, to node: NodeID, after failover: StandbyGroup.Failover? = nil,
    in transaction: inout StoreTransaction
  ) throws {
    let view = transaction.view
    guard var group = view.standbyGroups[id], group.primary != node else { return }
    let volumes = view.volumes(of: group)
    // The planner divides a group of which only a part has moved.
    guard volumes.allSatisfy({ $0.nodeID == node }) else { return }
    if group.standbyNode == node { group.standbyNode = view.isReady(group.primary) ? group.primary : nil }
    group.primary = node
    group.members = Dictionary(uniqueKeysWithValues: volumes.map { ($0.id, $0.dataID) })
    group.epoch += 1
    group.generation += 1
    group.promotion = nil
    group.lastFailover = failover ?? group.lastFailover
    try transaction.put(group)
  }
}

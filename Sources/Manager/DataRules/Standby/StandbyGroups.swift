package import ClusterModel
package import ClusterStore
import ManagerCore

package enum StandbyGroups {

  /// Stops the tasks that must move to `node`: those that use the data, and those that share their network namespace.
  package static func stopFollowers(
    of records: [ClusterVolume], to node: NodeID, now: Timestamp, in transaction: inout StoreTransaction
  ) throws {
    for user in StandbyPlacement(records, in: transaction.view).users where user.slot > 0 {
      let placed = transaction.view.placedTasks(of: user.service)
      try VolumeRecords.stop(placed.filter { $0.slot == user.slot && $0.nodeID != node }, now: now, in: &transaction)
    }
  }

  /// Makes `node`, which now has the group's data, the group's primary under a new epoch.
  package static func swapRoles(
    of id: StandbyGroupID, to node: NodeID, after failover: StandbyGroup.Failover? = nil,
    in transaction: inout StoreTransaction
  ) throws {
    let view = transaction.view
    guard var group = view.standbyGroups[id], group.primary != node else { return }
    let volumes = view.volumes(of: group)
    // If only some of the volumes have moved, do nothing. `StandbyPlanner` will split the group.
    guard volumes.allSatisfy({ $0.nodeID == node }) else { return }
    let old = group
    group.primary = node
    group.members = Dictionary(uniqueKeysWithValues: volumes.map { ($0.id, $0.dataID) })
    group.beginEpoch(after: old)
    if old.standbyNode == node {
      group.standbyNode = view.isReady(old.primary) ? old.primary : nil
      if old.fault != nil {
        group.standbyNode = StandbyPlacement(volumes, in: view).bestNode(for: old.policy, last: old.primary)
      }
    }
    group.generation += 1
    group.promotion = nil
    group.lastFailover = failover ?? group.lastFailover
    try transaction.put(group)
  }
}

extension StandbyGroup {
  /// Starts the epoch of a new primary. No copy of an earlier epoch can be promoted.
  mutating func beginEpoch(after old: StandbyGroup) {
    epoch = old.epoch + 1
    formerMembers = old.members
    formerStandby = nil
    fault = nil
  }
}

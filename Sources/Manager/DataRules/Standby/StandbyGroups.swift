package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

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

  /// Makes the failover manual because the primary's daemon stops. `StandbyPlanner` ends that when the next one is up.
  /// - Returns: whether the group's plan now lifts the fence.
  package static func pause(
    _ id: StandbyGroupID, for daemon: Timestamp, on node: NodeID, in transaction: inout StoreTransaction
  ) throws -> Bool {
    guard var group = transaction.view.standbyGroups[id], Promotion.mayLiftFence(of: node, group.leaseTerms),
      transaction.view.node(node)?.description.startedAt == daemon
    else { return false }
    if group.policy.failover.hasFence { group.generation += 1 }
    group.policy.failover = .manual
    group.stoppedDaemon = daemon
    try transaction.put(group)
    return true
  }

  /// Makes `node`, which now has the group's data, the group's primary under a new epoch.
  package static func swapRoles(
    of id: StandbyGroupID, to node: NodeID, after failover: StandbyGroup.Failover? = nil,
    trashing soundCopy: Timestamp? = nil,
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
    group.soundCopy = soundCopy ?? group.soundCopy
    group.lastFailover = failover ?? group.lastFailover
    try transaction.put(group)
  }
}

extension StandbyGroup {
  /// The commands that give these volumes the sound copies that a failover has moved to the trash.
  package static func commandsToSoundCopy(of volumes: [ClusterVolume]) -> String {
    volumes.filter { $0.shared == nil }.map(\.name).sorted()
      .map { "warren volume undelete \(Replica.trashName(of: $0, "sound")) --name \($0) --replace" }
      .joined(separator: " && ")
  }

  /// Starts the epoch of a new primary. No copy of an earlier epoch can be promoted.
  mutating func beginEpoch(after old: StandbyGroup) {
    epoch = old.epoch + 1
    formerMembers = old.members
    formerStandby = nil
    fault = nil
    roundTrip = nil
    stoppedDaemon = nil
    hasAwaitedReboot = false
  }
}

package import ClusterModel
package import ClusterStore

/// The beginning of a failover, and the parts of `FailoverSwitch` that moves share.
extension StoreTransaction {
  /// Unless it is a switchover, this also commits the intent to promote, which ends the primary's lease.
  /// - Returns: the failover that is under way, if there is one.
  package mutating func startFailover(_ request: FailoverRequest, of name: String) throws -> OperationID {
    if let running = view.unfinishedFailover(of: StandbyGroupID(request.group)) { return running.id }
    let plan = try FailoverPlan(request, in: view)
    var operation = ClusterOperation(id: .random(), .failOver(request), subject: name)
    operation.targetNode = plan.target
    operation.volumes = plan.volumes.map(\.name)
    var group = plan.group
    if plan.isSwitchover {
      for volume in plan.volumes { try volume.requireUnlocked() }
      try view.requireNoRun(using: plan.volumes, toBe: "switched over")
      try Operations.requireNone(copying: operation.volumes, in: view)
    } else {
      group.promotion = StandbyGroup.Promotion(operation: operation.id)
    }
    if let primary = view.node(group.primary) { try check(primary) }
    try put(group)
    return try Operations.start(operation, in: &self)
  }

  /// Stops the tasks that have to follow this data to its node, also those that only share a user's network.
  mutating func stopFollowers(of records: [ClusterVolume], to node: NodeID, now: Timestamp) throws {
    for user in StandbyPlacement(records, in: view).users where user.slot > 0 {
      let placed = view.tasks(ofService: user.service.id).filter { $0.isPlaced && !$0.status.state.isTerminal }
      try stop(placed.filter { $0.slot == user.slot && $0.nodeID != node }, now: now)
    }
  }

  /// Makes the node that has a group's data now its primary, under a new epoch.
  mutating func handOver(_ id: StandbyGroupID, to node: NodeID, after failover: StandbyGroup.Failover? = nil) throws {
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
    try put(group)
  }
}

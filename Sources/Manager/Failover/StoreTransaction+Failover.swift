package import ClusterModel
package import ClusterStore

/// The beginning and the end of a failover. `FailoverSwitch` is the transaction in between.
extension StoreTransaction {
  /// Unless it is a switchover, this also commits the intent to promote, which ends the primary's lease.
  /// - Returns: the failover that is under way, if there is one.
  package mutating func startFailover(_ request: FailoverRequest, of name: String) throws -> OperationID {
    if let running = view.unfinishedFailover(of: StandbyGroupID(request.group)) { return running.id }
    let plan = try FailoverPlan(request, in: view)
    var operation = ClusterOperation(id: .random(), kind: .failOver, subject: name)
    operation.failover = request
    operation.targetNode = plan.target
    operation.volumes = plan.volumes.map(\.name)
    var group = plan.group
    if plan.isSwitchover {
      for volume in plan.volumes { try volume.requireUnlocked() }
      try view.requireNoRun(using: plan.volumes, toBe: "switched over")
      try requireNoOperation(copying: operation.volumes)
    } else {
      group.promotion = StandbyGroup.Promotion(operation: operation.id)
    }
    if let primary = view.node(group.primary) { try check(primary) }
    try put(group)
    return try start(operation)
  }

  /// A move or a switchover locks its volumes only after most of the copy.
  func requireNoOperation(copying names: [String]) throws(WarrenError) {
    guard let other = view.operation(copying: names) else { return }
    throw WarrenError(
      .failedPrecondition,
      "the \(other.title) is under way; nothing was changed; "
        + "wait for it, or stop it with 'warren operation cancel \(other.id)'")
  }

  /// Lets the primary have its lease again, after a failover that did not switch.
  mutating func withdrawPromotion(of operation: inout ClusterOperation) throws {
    guard operation.isPromotion else { return }
    for var group in view.standbyGroups where group.promotion?.operation == operation.id {
      group.promotion = nil
      try put(group)
    }
    // They may be the only copy that is left, so they are never deleted.
    operation.findings += operation.copies.map { copy in
      let text =
        "node \(copy.node) may have the standby of \(copy.volume) as an unknown volume; "
        + "to use that: warren volume adopt \(copy.dataID)"
      return Finding(.dataLeft, ObjectName(.volume, copy.volume), on: copy.node, text: text)
    }
    operation.copies = []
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

extension StoreView {
  func operation(copying names: [String], except own: OperationID? = nil) -> ClusterOperation? {
    operations.first {
      [.moveVolume, .drainNode, .failOver].contains($0.kind) && [.stopping, .copying].contains($0.step)
        && !$0.isFinished && $0.id != own && $0.volumes.contains(where: names.contains)
    }
  }
}

extension ClusterOperation {
  /// A failover without the primary. Its copies cannot be made again, so they outlast its attempts.
  var isPromotion: Bool { failover?.isSwitchover == false }
}

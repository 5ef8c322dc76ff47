package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Starts moves and drains. If the same operation is already in progress, that operation's id is returned.
package enum VolumeMoves {
  /// - Parameter node: nil lets the leader choose.
  /// - Throws: `failedPrecondition` when the move cannot succeed. Nothing has been stopped then.
  package static func startMove(
    of volume: ClusterVolume, to node: ClusterNode?, in transaction: inout StoreTransaction
  ) throws -> OperationID {
    let view = transaction.view
    let running = view.operations.first {
      $0.kind == .moveVolume && !$0.isFinished && ($0.subject == volume.name || $0.volumes.contains(volume.name))
    }
    if let running, let target = running.targetNode {
      if node == nil || node?.id == target { return running.id }
      throw WarrenError(
        .failedPrecondition,
        "volume \(volume.name) is being moved to node \(target); nothing was changed; "
          + "wait for that, or stop it with 'warren operation cancel \(running.id)'")
    }
    let plan = try VolumeMovePlan(moving: volume, to: node, in: view)
    if !plan.volumes.isEmpty, let source = volume.nodeID, view.node(source)?.state != .ready {
      throw WarrenError.unreachable(source, neededBy: volume.name)
    }
    try Operations.requireNone(copying: plan.volumes.map(\.name), in: view)
    var operation = ClusterOperation(id: .random(), .moveVolume(to: node?.id), subject: volume.name)
    operation.targetNode = plan.target
    operation.volumes = plan.volumes.map(\.name)
    if plan.volumes.isEmpty { operation.state = .succeeded }
    return try Operations.start(operation, in: &transaction)
  }

  /// The volumes that a drain with `--move-volumes` tries to move, in that order.
  package static func volumesToDrain(from node: NodeID, in view: StoreView) -> [ClusterVolume] {
    view.volumes.filter {
      $0.nodeID == node && !$0.isPath && $0.shared == nil && $0.disposal == nil && !view.isCache($0)
    }
    .sorted(on: \.name)
  }

  /// Stores what a successful move would, for a forecast.
  /// - Returns: false if the move would be refused, or the volume has left with another.
  package static func simulateMove(
    of id: VolumeID, from node: NodeID, now: Timestamp, in transaction: inout StoreTransaction
  ) throws -> Bool {
    let view = transaction.view
    guard let volume = view.volume(id), volume.nodeID == node,
      let plan = try? VolumeMovePlan(moving: volume, to: nil, in: view)
    else { return false }
    try StandbyGroups.stopFollowers(of: plan.volumes, to: plan.target, now: now, in: &transaction)
    for volume in plan.volumes.map(\.id).compactMap(transaction.view.volume) {
      try Rebinding(because: .copy, now: now).repoint(volume, to: volume.dataID, on: plan.target, in: &transaction)
    }
    if let shared = plan.shared.first {
      let writers = WriterGroup(of: shared, graph: DataGraph(view), in: transaction.view)
      try writers.move(to: plan.target, now: now, in: &transaction)
    }
    return true
  }

  package static func startDrain(
    of node: ClusterNode, grace: Duration, in transaction: inout StoreTransaction
  ) throws -> OperationID {
    if let running = transaction.view.unfinishedOperation(.drainNode, of: node.id.rawValue) { return running.id }
    let operation = ClusterOperation(id: .random(), .drainNode(grace: grace), subject: node.id.rawValue)
    return try Operations.start(operation, in: &transaction)
  }
}

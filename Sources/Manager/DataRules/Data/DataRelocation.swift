package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Changes the node of data whose own node is lost, together with what holds its users there.
package enum DataRelocation {
  /// Lets the users of a lost path start with whatever a node has there, or with an empty directory.
  static func releaseLost(path record: ClusterVolume, now: Timestamp, in transaction: inout StoreTransaction) throws
    -> Finding
  {
    let graph = DataGraph(transaction.view)
    // A global service has its own on each of the other nodes.
    if !transaction.view.isReady(record.nodeID),
      graph.services(using: [record]).allSatisfy({ $0.spec.mode == .global })
    {
      try transaction.remove(record)
      return record.finding(.dataLeftBehind, "the data of \(record.placeText) is given up")
    }
    let placement = RestorePlacement(request: RestoreRequest(.lost), graph: graph, view: transaction.view)
    let node = try placement.node(for: [record], from: record.nodeID)
    try settle(path: record, on: node, hasData: false, now: now, in: &transaction)
    let text = "the data of \(record.placeText) is given up; its users start with what node \(node) has in that path"
    return record.finding(.dataLeftBehind, text)
  }

  /// Ends the hold on a path and on those inside it, which are on this node from now on.
  package static func settle(
    path outer: ClusterVolume, on node: NodeID, hasData: Bool = true, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    for var record in transaction.view.volumes where record.isInside(outer) {
      try moveUsers(of: record, to: node, isRelative: outer.kind == .relativePath, now: now, in: &transaction)
      record.beginEpoch(ifLeavingFor: node, now: now, in: transaction.base)
      record.nodeID = node
      record.hold = nil
      record.transfer = nil
      if record.id == outer.id || !hasData { record.hasData = hasData }
      if !hasData { record.dataID = VolumeID.random().rawValue }
      try transaction.put(record)
    }
  }

  /// Rewrites the pins, and the constraint of a relative path, that hold the record's users on its old node.
  package static func moveUsers(
    of record: ClusterVolume, to node: NodeID, isRelative: Bool = false, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws {
    guard let old = record.nodeID, old != node else { return }
    try VolumeRecords.stopUsers(of: [record], now: now, in: &transaction)
    let constraints = isRelative ? ["\(RelativePaths.constraint)\(old)": "\(RelativePaths.constraint)\(node)"] : [:]
    // A rollback of the stack must not return to the old directory.
    for var deploy in transaction.view.stackDeploys where isRelative {
      for (index, spec) in deploy.services.enumerated()
      where spec.task.container.mounts.contains(where: { $0.dataPath?.isWithin(record.path) == true }) {
        deploy.services[index].task.placement.constraints = spec.task.placement.constraints.map {
          constraints[$0] ?? $0
        }
      }
      try transaction.put(deploy)
    }
    for var service in (transaction.view.volumeUsers()[record.id] ?? []).compactMap(transaction.view.service(named:)) {
      service.follow(from: old, to: node) { constraints[$0] ?? $0 }
      try transaction.put(service)
      for var task in transaction.view.tasksAndRuns(ofService: service.id)
      where isRelative && task.status.state == .pending {
        task.spec.placement.constraints = task.spec.placement.constraints.map { constraints[$0] ?? $0 }
        try transaction.put(task)
      }
    }
  }
}

extension ClusterService {
  /// Changes its templates in place: a new revision could be rolled back to the node that is gone.
  package mutating func follow(from old: NodeID, to new: NodeID, rewritingConstraints rewrite: (String) -> String) {
    pins = pins.mapValues { $0 == old ? new : $0 }
    spec.task.placement.constraints = spec.task.placement.constraints.map(rewrite)
    for index in revisions.indices {
      revisions[index].task.placement.constraints = revisions[index].task.placement.constraints.map(rewrite)
    }
  }
}

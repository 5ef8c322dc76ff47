package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// Reassigns a path to another node when its node is lost.
package enum DataRelocation {
  /// Lets the services of a lost path start on another node. They get whatever that node has at the path, if anything.
  static func releaseLost(path record: ClusterVolume, now: Timestamp, in transaction: inout StoreTransaction) throws
    -> Finding
  {
    let graph = DataGraph(transaction.view)
    // A global service has its own directory on each of the other nodes, so the record needs no new node.
    if !transaction.view.isReady(record.nodeID),
      graph.services(using: [record]).allSatisfy({ $0.spec.mode == .global })
    {
      try transaction.remove(record)
      return record.finding(.dataLeftBehind, "the data of \(record.placeText) is given up")
    }
    let placement = RestorePlacement(request: RestoreRequest(.lost), graph: graph, view: transaction.view)
    let node = try placement.node(for: [record], from: record.nodeID)
    try move(path: record, to: node, hasData: false, Rebinding(because: .release, now: now), in: &transaction)
    let text = "the data of \(record.placeText) is given up; its users start with what node \(node) has in that path"
    return record.finding(.dataLeftBehind, text)
  }

  /// Assigns a path and the paths inside it to `node`, and clears their `hold`.
  /// - Parameter hasData: whether the new directories have data; nil if they are the same directories as before.
  package static func move(
    path outer: ClusterVolume, to node: NodeID, hasData: Bool? = nil, _ rebinding: Rebinding,
    in transaction: inout StoreTransaction
  ) throws {
    let tree = transaction.view.volumes.filter { $0.isInside(outer) }.sorted { ($0.path, $0.name) > ($1.path, $1.name) }
    for id in tree.map(\.id) {
      let bindings = DataBindings(transaction.view)
      guard let record = bindings.record(id) else { continue }
      // Another service may have mounted the path on that node already.
      if var twin = bindings.paths[record.path].first(where: { $0.nodeID == node && $0.name == record.name }),
        twin.id != id
      {
        for user in record.lastUsers { twin.addUser(user) }
        twin.origin = twin.origin ?? record.origin
        twin.hasData = twin.hasData || record.hasData
        try rebinding.rebind(record.allKeys, to: twin, in: &transaction)
        try VolumeRecords.unbind(transaction.view.volume(id) ?? record, rebinding, in: &transaction)
        continue
      }
      let dataID = hasData == false ? VolumeID.random().rawValue : record.dataID
      let isFilled = hasData != false && (record.hasData || hasData == true && id == outer.id)
      try rebinding.repoint(record, to: dataID, on: node, hasData: isFilled, in: &transaction)
    }
  }
}

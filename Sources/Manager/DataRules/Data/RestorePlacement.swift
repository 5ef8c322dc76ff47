package import ClusterModel
package import ClusterStore
import ManagerCore
package import Orchestration

/// Chooses the target node for restoring data that was all on one node. Pure.
package struct RestorePlacement {
  let request: RestoreRequest
  let graph: DataGraph
  let view: StoreView

  package init(request: RestoreRequest, graph: DataGraph, view: StoreView) {
    self.request = request
    self.graph = graph
    self.view = view
  }

  /// Chooses the node to restore to. In order of preference: the records' current node if it is up, the node with their
  /// services' other data, `home`, or the emptiest node.
  package func node(for records: [ClusterVolume], from home: NodeID?, confirmed: NodeID? = nil) throws(WarrenError)
    -> NodeID
  {
    let group = graph.sameNode(as: records)
    let tied = group.records
    // The node constraints that a deploy added for relative paths are rewritten when those paths move.
    let fit = Fit(group.users, moving: tied)
    let given = confirmed ?? request.node ?? (records + tied).compactMap(\.nodeID).first(where: view.isReady)
    let workers = view.nodes.filter { $0.isWorker }.map(\.id).sorted()
    let candidates = given.map { [$0] } ?? workers
    let possible = candidates.filter { obstacle(on: $0, to: records, with: tied, fit) == nil }
    func nodes(waiving waived: Set<Fit.Waiver>) -> [NodeID] {
      possible.compactMap(view.node).filter { view.obstacle(to: fit, on: $0, waiving: waived) == nil }.map(\.id)
    }
    let fitting = [[], [.room]].lazy.map(nodes).first { !$0.isEmpty } ?? possible
    if let node = fitting.first(where: { $0 == home }) ?? view.emptiestNode(where: { fitting.contains($0.id) }) {
      return node
    }
    let reasons = candidates.prefix(5).compactMap { obstacle(on: $0, to: records, with: tied, fit) }
    throw WarrenError(
      .failedPrecondition,
      "no node can take \(records.map(\.name).joined(separator: ", ")); "
        + (reasons.isEmpty ? "the cluster has no worker" : reasons.joined(separator: "; "))
        + "; change that or add a node, then try again")
  }

  /// Returns the services' other data that would be left behind if `records` were restored to `node`.
  /// - Throws: if that data's node is up, because the restore would split the data of a service that can still run.
  package func stranded(by records: [ClusterVolume], on node: NodeID) throws(WarrenError) -> [ClusterVolume] {
    let left = Set(records.compactMap(\.nodeID)).subtracting([node])
    let others = graph.sameNode(as: records).records.filter { other in
      other.nodeID.map(left.contains) == true && !records.contains { $0.id == other.id || other.isInside($0) }
    }
    guard let live = others.first(where: { view.isReady($0.nodeID) && $0.hold == nil }) else { return others }
    throw WarrenError(
      .failedPrecondition,
      "the data cannot be restored on node \(node), because its service also needs \(live.placeText); "
        + "leave --node out, and use 'warren volume move' afterwards")
  }

  private func obstacle(on id: NodeID, to records: [ClusterVolume], with tied: [ClusterVolume], _ fit: Fit) -> String? {
    guard let node = view.node(id) else { return "node \(id) has been removed" }
    if let reason = node.outdatedReason { return reason }
    let arriving = records.filter { $0.nodeID != id }
    if arriving.isEmpty, view.isReady(id) { return nil }
    if let obstacle = node.obstacleToVolumes { return obstacle }
    for record in arriving {
      if let owner = record.owner, owner.slot == 0, DataBindings(view)[.anonymous(owner, on: id)] != nil {
        return "the global service \(owner.serviceName) has its own volume on node \(id) (--as NEW gives a copy)"
      }
      guard let home = record.nodeID, view.node(home) != nil else { continue }
      if record.name.hasSuffix("@\(home)") || record.owner?.slot == 0 || record.isOfGlobalService {
        return "a global service mounts it only on node \(home) (--as NEW gives a copy)"
      }
    }
    if let global = graph.services(using: tied).first(where: { $0.spec.mode == .global }),
      let other = arriving.compactMap(\.nodeID).first
    {
      return "the global service \(global.spec.name) mounts it only on node \(other) (--as NEW gives a copy)"
    }
    // Data from a lost node must be restored in any case, also where its services cannot start yet.
    let isLost = !arriving.contains { view.isReady($0.nodeID) }
    if let obstacle = view.obstacle(to: fit, on: node, waiving: isLost ? [.room, .equipment, .platform] : []) {
      return obstacle
    }
    let taken = view.volumes.filter { $0.nodeID == id }.compactMap(\.hostPath)
    let path = arriving.compactMap(\.hostPath).first { taken.contains(where: $0.overlaps) }
    return path.map { "node \(id) has other data in \($0)" }
  }
}

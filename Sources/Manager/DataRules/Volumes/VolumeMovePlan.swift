package import ClusterModel
package import ClusterStore
import ManagerCore
import Orchestration

/// The plan for moving a volume: the target node, and all the volumes that must move together. Pure.
package struct VolumeMovePlan: Sendable {
  /// The volumes to move; empty if they are on the target already.
  package let volumes: [ClusterVolume]
  /// The shared storage whose writers have to follow the volumes. Nothing of it is copied.
  let shared: [ClusterVolume]
  package let target: NodeID

  /// - Parameter node: the target; nil for the standby's node, or else the fitting node with the fewest tasks.
  /// - Throws: `failedPrecondition` saying what keeps the volume where it is.
  package init(moving volume: ClusterVolume, to node: ClusterNode?, in view: StoreView) throws(WarrenError) {
    func refusal(_ reason: String) -> WarrenError {
      WarrenError(.failedPrecondition, "volume \(volume.name) cannot be moved; \(reason)")
    }
    let remedy = view.failoverAdvice(for: volume)
    if volume.isPath, let remedy { throw refusal("it is a path; \(remedy)") }
    if volume.isPath { try volume.requireOwnData(toBe: "moved") }
    try RestoreWait.refuse("move volume \(volume.name)", in: view)
    let group = DataGraph(view).sameNode(as: [volume])
    // Leave out related volumes on other nodes. No task can have used them together with this volume.
    let users = view.volumeUsers()
    let shared = group.records.filter { $0.nodeID == volume.nodeID && $0.shared != nil && $0.id != volume.id }
    let tied = group.records.filter {
      $0.nodeID == volume.nodeID && !$0.isPath && !shared.contains($0)
        && ($0.kind != .mount || $0.id == volume.id || users[$0.id] != nil)
    }
    for member in tied {
      try member.requireOwnData(toBe: "moved")
      try member.requireUnlocked()
      if let global = users[member.id]?.first(where: { view.service(named: $0)?.spec.mode == .global }) {
        throw refusal("the global service \(global) has one on each node; copy its data with 'warren volume export'")
      }
    }
    let bindings = DataBindings(view)
    let pathRemedy = remedy ?? "make that a volume first"
    for user in group.users {
      let slot = DataSlot(user.service, user.slot)
      let anchors = bindings.anchors(of: slot).filter { $0.shared == nil }
      let localBind = slot.task.writableBinds.first { bindings.records(of: $0, for: slot).first?.shared == nil }
      let home = user.service.pins[user.slot] ?? anchors.first?.nodeID
      if slot.task.pinsSlots, let bind = localBind, home != node?.id {
        throw refusal("\(user.displayName) also writes to \(bind.source) of its node; \(pathRemedy)")
      }
      guard let anchor = anchors.first(where: { $0.nodeID != node?.id }) else { continue }
      throw refusal("\(user.displayName) also needs \(anchor.placeText); \(pathRemedy)")
    }
    let fit = Fit(group.users)
    func obstacle(_ node: ClusterNode) -> String? {
      if let obstacle = node.obstacleToVolumes { return obstacle }
      if view.unfinishedOperation(.drainNode, of: node.id.rawValue) != nil { return "node \(node.id) is draining" }
      if tied.contains(where: { $0.standby != nil }), let obstacle = node.obstacleToStandbys { return obstacle }
      if let record = shared.first(where: { $0.shared?.isUsable(on: node.id) == false }) {
        return "node \(node.id) does not have the file system of \(record.name) mounted"
      }
      return view.obstacle(to: fit, on: node)
    }
    if let node, node.id != volume.nodeID, let reason = obstacle(node) {
      throw refusal("\(reason); choose another node")
    }
    let standby = view.standbyGroup(of: volume.id)?.standbyNode.flatMap(view.node)
    let preferred = node ?? standby.flatMap { obstacle($0) == nil ? $0 : nil }
    guard let chosen = preferred?.id ?? view.emptiestNode(where: { $0.id != volume.nodeID && obstacle($0) == nil })
    else {
      let reasons = view.nodes.filter { $0.isWorker && $0.id != volume.nodeID }.sorted(on: \.id).compactMap(obstacle)
      let parts = ["no other node can take it"] + reasons.prefix(3) + ["see: warren node list"]
      throw refusal(parts.joined(separator: "; "))
    }
    // An outdated source could neither start the services again after a failure, nor put the original in its trash.
    if chosen != volume.nodeID, let reason = volume.nodeID.flatMap(view.node)?.outdatedReason { throw refusal(reason) }
    (volumes, target) = (chosen == volume.nodeID ? [] : tied, chosen)
    self.shared = volumes.isEmpty ? [] : shared
  }
}

extension ClusterNode {
  /// - Throws: `failedPrecondition` when the node cannot be given a volume.
  package func idForVolumes() throws(WarrenError) -> NodeID {
    guard let obstacle = obstacleToVolumes else { return id }
    throw WarrenError(.failedPrecondition, "\(obstacle); nothing was changed; choose another node")
  }

  /// Why the node cannot be given a volume.
  package var obstacleToVolumes: String? { Fit([ClusterTask]()).obstacle(on: self) }
}

extension StoreView {
  /// Call this before stopping the tasks of a node, or changing its data. An outdated node would start no new task.
  func refuseOutdated(_ id: NodeID?) throws(WarrenError) {
    guard let reason = id.flatMap(node)?.outdatedReason else { return }
    throw WarrenError(.failedPrecondition, "nothing was changed; \(reason)")
  }

  package func emptiestNode(where fits: (ClusterNode) -> Bool) -> NodeID? {
    let candidates = nodes.filter { fits($0) && !isAwaited($0.id) }
    return candidates.map { (tasks(onNode: $0.id).count { !$0.status.state.isTerminal }, $0.id) }.min { $0 < $1 }?.1
  }
}

package import ClusterModel
package import ClusterStore
package import ManagerCore
import Orchestration
import WarrenAPI
package import WarrenProto

package enum StandbyPolicies {
  /// Applies the standby policy that a volume's services declare. This happens only when the declaration changes, so
  /// that a policy set with `volume update` is not overwritten.
  /// - Parameter changed: the services that the current command changes.
  static func adoptDeclaredStandbys(changed: [ServiceID] = [], in transaction: inout StoreTransaction) throws {
    var declared: [VolumeID: [StandbyPolicy]] = [:]
    var byDefault: [VolumeID: [StandbyPolicy]] = [:]
    let view = transaction.view
    let graph = DataGraph(view)
    let defaults = StandbyDefaults(transaction, graph: graph, changed: changed)
    for user in graph.users {
      for use in user.uses where user.slot > 0 || use.writes {
        let record = graph.outermost(use.record)
        guard record.obstacleToStandby == nil else { continue }
        let isCovered = record.obstacleToStandby(for: user) == nil
        let policy = isCovered ? user.service.spec.standbys[use.target.normalisedPath] : nil
        declared[record.id, default: []] += policy.map { [$0] } ?? []
        if let policy = defaults.policy(for: use, of: user) { byDefault[record.id, default: []].append(policy) }
      }
    }
    for (id, policies) in declared {
      let policy = StandbyPolicy.strictest(of: policies.isEmpty ? byDefault[id] ?? [] : policies)
      guard var volume = view.volume(id), volume.declaredStandby != policy else { continue }
      // Keep the policy while the stack that declared it is down, even if another service mounts the volume.
      let stacks = volume.lastUsers.map(\.stack).filter { !$0.isEmpty }
      if policy == nil, stacks.contains(where: { view.services(ofStack: $0).allSatisfy(\.deleting) }) { continue }
      let isSameFile = policy?.withFormerDefault == volume.declaredStandby?.withFormerDefault
      if !isSameFile || volume.standby == volume.declaredStandby { volume.standby = policy }
      volume.declaredStandby = policy
      try transaction.put(volume)
    }
    try SharedRecords.alignNetworkVolumes(in: &transaction)
  }

  /// Sets the standby policy of the volume, and of the volumes that fail over with it.
  /// - Parameter change: absent fields keep their values.
  package static func setStandby(
    _ change: Warren_V1_StandbyPolicy, of name: String, sealer: SecretSealer, now: Timestamp,
    in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let view = transaction.view
    let volume = view.outermost(try view.findVolume(name))
    try requireNoFailover(of: volume, in: view)
    func refusal(_ reason: String) -> WarrenError {
      WarrenError(.failedPrecondition, "volume \(volume.name) cannot have that standby; \(reason)")
    }
    if let obstacle = volume.obstacleToStandby ?? DisposableVolumes.obstacleToProtection(of: volume, in: view) {
      throw refusal(obstacle)
    }
    if volume.shared != nil || volume.options.isShared {
      let writers = DataGraph(view).users.filter { $0.uses.contains { $0.record.id == volume.id && $0.writes } }
      let obstacles = writers.map { volume.obstacleToStandby(for: $0) }
      if !obstacles.contains(nil), let obstacle = obstacles.first ?? nil { throw refusal(obstacle) }
    }
    let placement = StandbyPlacement([volume], in: view)
    var policy = try StandbyPolicy(wire: change, base: placement.policy ?? StandbyPolicy())
    if change.hasInterval || change.bandwidth > 0 { policy.preferCopies() }
    try policy.validate()
    if change.failover == .lossless || change.walMode == .sync { try transaction.raiseFeatureLevel(to: .release09) }
    if !view.storesLosslessFailover { policy = policy.withFormerDefault }
    if change.wal, let obstacle = placement.obstacleToWAL { throw refusal(obstacle) }
    if placement.records.contains(where: { $0.isPath && $0.origin?.path.isEmpty == true }) {
      throw refusal("Warren 0.2.0 did not record its relative paths; deploy its Compose file again first")
    }
    if change.hasNodeID, let obstacle = policy.node.flatMap(placement.obstacle) {
      throw refusal("\(obstacle); choose another node")
    }
    let needsPrimary =
      placement.policy == nil || policy.node != placement.policy?.node
      || policy.failover == .auto && placement.policy?.failover != .auto
    if needsPrimary, let node = volume.nodeID, !view.isReady(node) {
      throw refusal("its node \(node) is down; bring that back first")
    }
    if needsPrimary, let reason = volume.nodeID.flatMap(view.node)?.outdatedReason { throw refusal(reason) }
    // A standby pins a slot to its anonymous volume's node, so refuse if the slot's other data is elsewhere.
    if needsPrimary, let conflict = VolumeUsage.conflicts(ofUsersOf: volume.id, in: view).first {
      throw refusal(conflict)
    }
    if change.failover == .auto, let obstacle = placement.obstacleToAuto {
      throw WarrenError(.failedPrecondition, "volume \(volume.name) cannot fail over automatically; \(obstacle)")
    }
    if needsPrimary, let lack = placement.lackOfNode(for: policy, isLasting: true) {
      throw refusal("\(lack); change that or add a node, then try again")
    }
    for var record in placement.records where record.id == volume.id || record.standby != nil {
      record.standby = policy
      try transaction.put(record)
    }
    try StandbyPlanner(now: now, newKey: sealer.newStandbyKey).align(&transaction)
    return StandbyReview.warnings(about: policy, placement, in: transaction.view).map { volume.finding(.standby, $0) }
  }

  /// Removes the standby policy from the volume, and from the volumes that fail over with it.
  package static func removeStandby(
    of name: String, force: Bool, in transaction: inout StoreTransaction
  ) throws -> [Finding] {
    let view = transaction.view
    let volume = view.outermost(try view.findVolume(name))
    try requireNoFailover(of: volume, in: view)
    if !force { try StandbyGuards.requireNoLastCopy(of: volume, in: view) }
    let group = view.standbyGroup(of: volume.id)
    let tied = Set(StandbyPlacement([volume], in: view).records.map(\.id) + [volume.id] + (group?.volumeIDs ?? []))
    var texts: [String] = []
    for var record in view.volumes where record.standby != nil && tied.contains(view.outermost(record).id) {
      record.standby = nil
      try transaction.put(record)
      if record.declaredStandby != nil { texts = ["a Compose file still asks for this standby; remove it there too"] }
    }
    if let group {
      try transaction.remove(group)
      let others = view.volumes(of: group).filter { $0.id != volume.id }.map(\.name)
      if !others.isEmpty { texts.append("this also ends the standby of \(others.abridgedList)") }
    }
    try SharedRecords.alignNetworkVolumes(in: &transaction)
    return texts.map { volume.finding(.standby, $0) }
  }

  /// Forces a new standby copy after a path's files were replaced, so no automatic failover can use the older copy.
  package static func renewStandbys(overlapping path: ClusterVolume, in transaction: inout StoreTransaction) throws {
    let view = transaction.view
    for var group in view.standbyGroups where view.isReady(group.primary) {
      guard view.volumes(of: group).contains(where: { $0.isInside(path) || path.isInside($0) }) else { continue }
      group.generation += 1
      try transaction.put(group)
    }
  }

  private static func requireNoFailover(of volume: ClusterVolume, in view: StoreView) throws(WarrenError) {
    try volume.requireUnlocked()
    guard view.standbyGroup(of: volume.id)?.promotion != nil else { return }
    throw WarrenError(
      .failedPrecondition, "volume \(volume.name) is failing over; nothing was changed; try again afterwards")
  }
}

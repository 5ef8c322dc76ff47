package import ClusterModel
import ClusterSecurity
package import ClusterStore
package import ManagerCore
import Orchestration

/// Creates and updates standby groups to match the volumes' policies, and chooses each group's standby node. Pure.
package struct StandbyPlanner {
  /// How long a standby node may be unavailable, as during a reboot, before a different node gets a new standby copy.
  static let longestAbsence = Duration.seconds(300)

  let now: Timestamp
  /// Nodes that count as ready, but did not answer just now.
  var silent: Set<NodeID> = []
  let newKey: (StoreView) throws -> [UInt8]

  package init(now: Timestamp, silent: Set<NodeID> = [], newKey: @escaping (StoreView) throws -> [UInt8]) {
    self.now = now
    self.silent = silent
    self.newKey = newKey
  }

  package func align(_ transaction: inout StoreTransaction) throws {
    guard transaction.view.usesStandbys else { return }
    try StandbyPolicies.adoptDeclaredStandbys(in: &transaction)
    let view = transaction.view
    var settled: Set<VolumeID> = []
    var unmatched: [StandbyGroup] = []
    for group in view.standbyGroups.sorted(on: \.id) where group.move == nil {
      if group.promotion != nil || view.volumes(of: group).contains(where: { $0.transfer != nil }) {
        settled.formUnion(group.members.keys)
      } else if let kept = stranded(group, in: view) {
        settled.formUnion(kept.members.keys)
        try store(kept, replacing: group, in: &transaction)
      } else {
        unmatched.append(group)
      }
    }
    let graph = DataGraph(view)
    var wanted = view.volumes.filter { $0.standby != nil && $0.hasData }.sorted { $0.name > $1.name }
    while let volume = wanted.popLast() {
      guard let primary = volume.nodeID, !settled.contains(volume.id) else { continue }
      let placement = StandbyPlacement([view.outermost(volume)], graph: graph, in: view)
      let members = placement.records.filter { $0.hasData && $0.nodeID == primary && !settled.contains($0.id) }
      guard !members.isEmpty, let policy = placement.policy ?? volume.standby else { continue }
      settled.formUnion(members.map(\.id))
      let index = unmatched.firstIndex { group in members.contains { group.members[$0.id] != nil } }
      let old = index.map { unmatched.remove(at: $0) }
      var group = old ?? StandbyGroup(id: .random(), primary: primary)
      if old == nil { group.sealedKey = try newKey(view) }
      group.primary = primary
      group.members = Dictionary(uniqueKeysWithValues: members.map { ($0.id, $0.dataID) })
      group.policy = policy
      group.standbyNode = standbyNode(of: group, placement, in: view)
      if group.standbyNode != old?.standbyNode { group.roundTrip = nil }
      if group.stoppedDaemon != view.node(primary)?.description.startedAt { group.stoppedDaemon = nil }
      StandbyServers.align(&group, placement, now: now)
      if !mayHaveFence(group, placement, in: view) { group.policy.failover = .manual }
      if members.contains(where: { old?.members[$0.id] != $0.dataID }) {
        group.readyGeneration = nil
        // A move takes the damage along; other new data ends it.
        if primary == old?.primary { group.soundCopy = nil }
      }
      if group.soundCopy != nil, placement.haveWritersRecovered(now: now) { group.soundCopy = nil }
      try store(group, replacing: old, writers: placement.writerState(now: now), in: &transaction)
    }
    for group in unmatched { try transaction.remove(group) }
  }

  /// If no automatic failover is possible, a fence gains nothing, and stops the writers whenever no grantor answers.
  private func mayHaveFence(_ group: StandbyGroup, _ placement: StandbyPlacement, in view: StoreView) -> Bool {
    guard let node = group.standbyNode, group.stoppedDaemon == nil, placement.lastingObstacle(on: node) == nil,
      placement.unfencedTask == nil, view.node(group.primary)?.obstacleToStandbys == nil
    else { return false }
    if group.policy.failover == .auto { return placement.obstacleToAuto == nil }
    return placement.obstacleToLossless(on: node, isDistant: group.isDistant) == nil
  }

  /// Returns the group if it must be kept because its primary is unreachable, so the standby may be the only copy.
  /// - Returns: nil if the primary is reachable, or if the data of all the group's volumes has since been replaced.
  private func stranded(_ group: StandbyGroup, in view: StoreView) -> StandbyGroup? {
    guard view.isStranded(group) || silent.contains(group.primary) else { return nil }
    let left = view.volumes(of: group).filter {
      ($0.nodeID == group.primary || $0.hold == .lost) && $0.dataID == group.members[$0.id]
    }
    if left.isEmpty { return nil }
    var kept = group
    kept.members = group.members.filter { member in left.contains { $0.id == member.key } }
    kept.policy = StandbyPolicy.strictest(of: left.sorted(on: \.name).compactMap(\.standby)) ?? .init(failover: .manual)
    if group.policy.failover == .manual { kept.policy.failover = .manual }
    return kept
  }

  private func standbyNode(of group: StandbyGroup, _ placement: StandbyPlacement, in view: StoreView) -> NodeID? {
    let current = group.standbyNode.flatMap(view.node).flatMap { $0.id == group.primary ? nil : $0 }
    let primary = view.node(group.primary)
    if primary?.obstacleToStandbys != nil || primary?.isOutdated == true { return current?.id }
    if let named = placement.namedNode(by: group.policy) {
      return placement.obstacle(on: named) == nil ? named : current?.id
    }
    if let current, placement.hardwareObstacle(on: current.id) != nil,
      let better = placement.bestNode(for: group.policy), placement.hardwareObstacle(on: better) == nil
    {
      return better
    }
    // Avoid a standby node that the quorum depends on. If it went down, the primary could not renew its write lease.
    if let current, group.policy.failover.hasFence, !view.quorumSurvives(current.id),
      let better = placement.bestNode(for: group.policy), view.quorumSurvives(better)
    {
      return better
    }
    if let current, placement.lastingObstacle(on: current.id) == nil {
      let isRetired = current.availability == .drain && current.drainedByAdministrator
      let isLongAway = now - current.meta.updatedAt > min(Self.longestAbsence, group.policy.maxLoss)
      let isInService = current.state == .ready && !current.isRebooting && current.availability == .active
      if isInService || !isRetired && !isLongAway { return current.id }
    }
    // A copy on a node that cannot run the services is better than none.
    return placement.bestNode(for: group.policy) ?? current?.id
  }

  private func store(
    _ group: StandbyGroup, replacing old: StandbyGroup?, writers: WriterState? = nil,
    in transaction: inout StoreTransaction
  ) throws {
    var new = group
    if new.policy.failover == .lossless || new.server != nil { try transaction.raiseFeatureLevel(to: .release09) }
    if let writers, new.isReadyAtRest, writers != .atRest { new.readyGeneration = nil }
    let becomesReady = new.readyGeneration == nil && (writers == .healthy || writers == .atRest)
    if new.readyGeneration == nil { new.isReadyAtRest = writers == .atRest }
    if let old, new.primary != old.primary {
      new.beginEpoch(after: old)
    } else if let old, new.standbyNode != old.standbyNode {
      // If a former standby is already recorded, keep it: its successor has no complete copy yet.
      let former = old.formerStandby ?? old.standbyNode
      new.formerStandby = former == new.standbyNode ? nil : former
    }
    if let old,
      new.primary != old.primary || new.standbyNode != old.standbyNode || new.members != old.members
        || new.policy.failover.hasFence != old.policy.failover.hasFence || new.waitsForStandby != old.waitsForStandby
        || becomesReady
    {
      new.generation += 1
    }
    // A new generation makes the primary copy its data at once.
    if becomesReady { new.readyGeneration = new.generation }
    if new != old { try transaction.put(new) }
  }

  /// The standby plans to send to `node`: one for each group in which it is the primary or holds a copy.
  /// - Parameter sent: the plans sent earlier. If a group's key cannot be unsealed, the earlier key is reused, because
  ///   omitting the plan would make the node delete its copy.
  package static func standbyPlans(
    of node: NodeID, sealer: SecretSealer, sent: [StandbyPlan] = [], in view: StoreView
  ) -> [StandbyPlan] {
    let groups = view.standbyGroups.filter { [$0.primary, $0.standbyNode, $0.formerStandby].contains(node) }
    return groups.sorted(on: \.id).map { stored in
      let opened = try? sealer.keys().open(stored.sealedKey, for: .standbyKey)
      // As a last resort, send a random key. No peer has it, so the node keeps its copy but accepts no connection.
      let key = opened ?? sent.first { $0.group.id == stored.id }?.key ?? SecretSealer.randomKey()
      var group = stored
      group.meta = Meta()
      group.sealedKey = []
      if ![group.primary, group.standbyNode].contains(node) { group.server = nil }
      // Send the node and data id that the group has recorded, even if the volume has since been moved or replaced.
      let records = view.volumes(of: group).map { volume in
        var record = volume
        record.nodeID = group.primary
        record.dataID = group.members[volume.id] ?? volume.dataID
        record.meta = Meta()
        record.bindings = 0
        return record
      }
      return StandbyPlan(group: group, volumes: records, key: key)
    }
  }
}

extension SecretSealer {
  /// A new value for `StandbyGroup.sealedKey`.
  package func newStandbyKey(in view: StoreView) throws -> [UInt8] {
    try keys().shared(in: view).seal(Self.randomKey(), for: .standbyKey)
  }

  fileprivate static func randomKey() -> [UInt8] { (0..<32).map { _ in .random(in: 0...255) } }
}

package import ClusterModel
package import ClusterStore
import DataRules
package import ManagerCore
package import Orchestration

/// Queries the two parties that can grant a lease, the leader and the standby's node, so that `Promotion` can decide
/// whether a failover is safe. Valid for one leader term.
package struct LeaderLeases: Sendable {
  let store: ClusterStore
  let grantor: LeaderGrantor
  let nodes: VolumeCopier
  let clock = ContinuousClock()
  /// How long a node's session has lasted, or nil if it has none.
  let sessionAge: @Sendable (NodeID) async -> Duration?

  package init(
    store: ClusterStore, grantor: LeaderGrantor, nodes: VolumeCopier,
    sessionAge: @escaping @Sendable (NodeID) async -> Duration?
  ) {
    self.store = store
    self.grantor = grantor
    self.nodes = nodes
    self.sessionAge = sessionAge
  }

  /// Returns why an automatic failover may not begin, or nil if it may. The answer holds only for this epoch and
  /// generation of the group, so the caller must commit the promotion for the same values.
  package func obstacle(toPromoting group: StandbyGroup, replica: Promotion.Replica?) async -> Promotion.Obstacle? {
    var standby: Promotion.Standby?
    if let node = group.standbyNode, let status = try? await standbyStatus(group), let age = await sessionAge(node) {
      standby = await grantor.observe(status, of: group.id, connectedFor: age)
    }
    let leader = await grantor.status(of: group.id)
    let view = store.view
    var replica = replica
    if let age = replica?.age, let standby {
      replica?.age =
        age - timeWithoutWrites(of: group, copyAge: age, leader: leader, standby: standby.grantor, in: view)
    }
    let obstacle = Promotion.obstacle(
      group.leaseTerms, maxLoss: group.policy.maxLoss, isPrimaryDown: !view.hasPrimary(group), replica: replica,
      leader: leader, standby: standby)
    // Do not wait for a primary that is faulty but still connected. It loses its lease once the promotion is committed.
    let isFaulty = view.isReady(group.primary) && group.fault?.kind != .shutdown
    return obstacle == .primaryMayReturn && isFaulty ? nil : obstacle
  }

  private func timeWithoutWrites(
    of group: StandbyGroup, copyAge: Duration, leader: GrantorStatus, standby: GrantorStatus, in view: StoreView
  ) -> Duration {
    let now = store.now()
    let powerCut = PowerCut(
      standby: group.standbyNode.flatMap(view.node)?.description.lastAbsence,
      managers: view.nodes.filter(\.holdsLog).map(\.description.lastAbsence))
    // A node that is stored as down has had no session with an earlier leader either.
    let downFor = leader.hasHeardPrimary ? nil : view.node(group.primary)?.downAt.map { now - $0 }
    let leaderSilence = max(leader.silence, downFor ?? .zero)
    let off = powerCut.timeWithoutWrites(
      since: now + copyAge * -1, standbySilence: standby.silence, leaderSilence: leaderSilence, now: now)
    return max(off, group.rebootWait(silentFor: min(standby.silence, leaderSilence)))
  }

  /// Waits until both the leader and the standby's node refuse new leases for the group, and old leases have expired.
  /// - Throws: when the promotion was cancelled, or the standby's node does not answer or cannot store its refusal.
  package func revoke(_ group: StandbyGroup) async throws {
    let cancelled = WarrenError(.cancelled, "the failover of \(name(of: group)) was cancelled")
    guard let promotion = group.promotion?.operation else { throw cancelled }
    let waited = Stopwatch(clock)
    while true {
      let standby = try await standbyStatus(group)
      let leader = await grantor.status(of: group.id)
      // Read the store last: a daemon that this leader has granted a lease to is stored by then.
      let isFinal = store.view.isFinal(standby.returned, in: group)
      switch Promotion.step(of: promotion, leader: leader, standby: standby, isFinal: isFinal) {
      case .promote: return
      case .abandon: throw cancelled
      case .wait where standby.revokedFor != promotion && waited.elapsed > .seconds(30):
        throw WarrenError(
          .failedPrecondition,
          "the standby's node has not stored the failover of \(name(of: group)) in its journal; check its disk")
      case .wait(let time): try await clock.sleep(for: time)
      }
    }
  }

  private func standbyStatus(_ group: StandbyGroup) async throws -> GrantorStatus {
    let name = name(of: group)
    guard let node = group.standbyNode, let leases = try nodes.operations(on: node, for: name).leases else {
      throw WarrenError(.failedPrecondition, "volume \(name) has no standby; see 'warren volume inspect \(name)'")
    }
    do {
      return try await withDeadline(.seconds(10), clock: clock) {
        try await leases.grantorStatus(ofGroup: group.id.rawValue)
      }
    } catch is DeadlineExceeded {
      throw ConnectedWorkers.lost(node)
    }
  }

  private func name(of group: StandbyGroup) -> String { store.view.volumes(of: group).first?.name ?? group.id.rawValue }
}

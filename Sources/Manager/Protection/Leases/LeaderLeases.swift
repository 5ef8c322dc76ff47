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
    let obstacle = Promotion.obstacle(
      group.leaseTerms, maxLoss: group.policy.maxLoss, isPrimaryDown: !view.hasPrimary(group), replica: replica,
      leader: leader, standby: standby)
    // Do not wait for a primary that is faulty but still connected. It loses its lease once the promotion is committed.
    return obstacle == .primaryMayReturn && view.isReady(group.primary) ? nil : obstacle
  }

  /// Waits until both the leader and the standby's node refuse new leases for the group, and old leases have expired.
  /// - Throws: when the promotion was cancelled, or the standby's node does not answer or cannot store its refusal.
  package func revoke(_ group: StandbyGroup) async throws {
    let cancelled = WarrenError(.cancelled, "the failover of \(name(of: group)) was cancelled")
    guard let promotion = group.promotion?.operation else { throw cancelled }
    let waited = Stopwatch(clock)
    while true {
      let standby = try await standbyStatus(group)
      switch Promotion.step(of: promotion, leader: await grantor.status(of: group.id), standby: standby) {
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

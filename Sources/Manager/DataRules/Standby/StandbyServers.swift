package import ClusterModel
package import ClusterStore
import ManagerCore
package import Orchestration

/// Decides which standby groups get a PostgreSQL server on their standby's node. The primary's node finds out whether
/// that server can stream. Pure. See docs/design/wal.md.
package enum StandbyServers {
  /// Why the group's nodes cannot stream a log, whatever its data is.
  package static func obstacle(to group: StandbyGroup, in view: StoreView) -> String? {
    let nodes = view.nodes.filter { $0.holdsLog || $0.id == group.primary || $0.id == group.standbyNode }
    let older = nodes.filter { $0.description.featureLevel < .release09 }.map(\.id).min()
    return older.map { "node \($0) runs an earlier release; upgrade Warren there" }
  }

  /// Sets the group's server, and the interval of the copies that stand in for a required one.
  static func align(_ group: inout StandbyGroup, _ placement: StandbyPlacement, now: Timestamp) {
    let policy = group.policy
    let isPossible = policy.wal != .off && placement.database != nil && obstacle(to: group, in: placement.view) == nil
    group.server = isPossible ? placement.server(isFirst: group.server == nil, now: now) ?? group.server : nil
    guard policy.wal.isRequired else { return }
    if !isPossible { group.policy.interval = min(policy.interval, StandbyPolicy().interval) }
    if policy.failover == .auto, policy.maxLoss <= group.policy.interval { group.policy.interval = policy.maxLoss / 2 }
  }

  /// Stores what the primary's node says about its commits.
  /// - Returns: whether the group has that state now.
  package static func store(
    _ state: CommitState, of id: StandbyGroupID, from node: NodeID, in transaction: inout StoreTransaction
  ) throws -> Bool {
    guard var group = transaction.view.standbyGroups[id], group.primary == node else { return false }
    guard state.replaces(group.commits, in: group) else { return group.commits == state }
    group.commits = state
    try transaction.put(group)
    return true
  }
}

extension StandbyPlacement {
  /// The slot that seems to run PostgreSQL on the data.
  package var database: DataGraph.User? {
    if records.needNoCopy { return nil }
    let candidates = users.filter {
      $0.slot > 0 && $0.uses.contains(where: \.writes) && $0.service.spec.schedule == nil
        && $0.service.spec.task.container.looksLikePostgres
    }
    // A service that only dumps or repairs the database often has its image too, but a command of its own.
    return candidates.first { $0.service.spec.task.container.entrypoint == nil } ?? candidates.first
  }

  /// Why the data can have no standby server. Nil if it can, or if no service uses it.
  var obstacleToWAL: String? {
    if services.isEmpty || services.contains(where: \.spec.task.container.looksLikePostgres) { return nil }
    return "'wal' is only for PostgreSQL, and no such server runs in \(services.map(\.spec.name).abridgedList); "
      + "leave the key out, or set PGDATA in the environment of a service that is one"
  }

  /// The server for the task that runs the database now.
  /// - Parameter isFirst: whether to wait until the task has started up, because it may still be creating the database.
  fileprivate func server(isFirst: Bool, now: Timestamp) -> StandbyServer? {
    guard let user = database, let use = user.uses.first(where: { $0.writes && $0.record.obstacleToStandby == nil }),
      let task = view.tasks(ofService: user.service.id).first(where: {
        $0.slot == user.slot && $0.isMeantToRun && $0.revision == user.service.revision
          && (isFirst ? $0.hasStartedUp(now: now) : $0.status.state == .running)
      })
    else { return nil }
    let mount = task.spec.container.mount(at: use.target)
    let below = mount?.dataPath?.dropFirst(graph.outermost(use.record).path.count).drop { $0 == "/" }
    return StandbyServer(of: task, target: use.target, subpath: below.map(String.init) ?? mount?.subpath ?? "")
  }
}

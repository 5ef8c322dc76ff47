package import ClusterModel
package import ClusterStore
import DataRules
package import ManagerCore

/// Implements `volume verify`: asks the primary to compare all of a group's data with the standby copy.
package struct StandbyVerifier: Sendable {
  private let group: StandbyGroup
  private let nodes: VolumeCopier
  private let monitor: ReplicaMonitor

  /// - Throws: `failedPrecondition` unless both nodes can take part.
  package init(_ group: StandbyGroup, in view: StoreView, nodes: VolumeCopier, monitor: ReplicaMonitor) throws {
    func refusal(_ reason: String) -> WarrenError {
      let names = view.volumes(of: group).map(\.name).abridgedList
      return WarrenError(.failedPrecondition, "volume \(names) cannot be verified; \(reason)")
    }
    guard let standby = group.standbyNode else { throw refusal("no node has its standby; see: warren status") }
    if group.promotion != nil { throw refusal("it is failing over; try again afterwards") }
    for node in [group.primary, standby] {
      guard view.isReady(node) else { throw refusal("node \(node) is down; bring it back") }
      if let reason = view.node(node)?.outdatedReason { throw refusal(reason) }
    }
    self.group = group
    self.nodes = nodes
    self.monitor = monitor
  }

  /// Compares the data, and repairs any differences before it returns.
  package func run(report: @escaping FetchReport) async throws -> ReplicaVerification {
    let primary = try nodes.replicas(on: group.primary)
    var sync = ReplicaSync(group: group.id.rawValue, generation: group.generation, isFinal: false)
    sync.verifies = true
    try await primary.syncReplica(sync, report: report)
    let asked = Stopwatch(.continuous)
    let statuses = try await primary.listReplicas()
    // Record the result now, so that the next `status` agrees with this answer.
    monitor.record(statuses, from: group.primary, asked: asked)
    if let result = statuses.first(where: { $0.group == group.id.rawValue })?.verification,
      result.verifiedAt != nil || result.differenceCount > 0
    {
      return result
    }
    throw WarrenError(.conflict, "the standby was changed during the comparison; try again")
  }
}

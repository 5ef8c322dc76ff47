import ClientKit
package import ClusterModel
import ProgramSupport
import WarrenAPI
package import WarrenProto

/// Decides from one snapshot of the cluster which node is upgraded next, and whether that is safe yet. Pure.
package struct UpgradeProgress {
  package var nodes: [ClusterNode]
  package var info: Warren_V1_GetClusterInfoResponse
  var volumes: [Warren_V1_Volume] = []

  package init(nodes: [ClusterNode], info: Warren_V1_GetClusterInfoResponse, volumes: [Warren_V1_Volume] = []) {
    self.nodes = nodes
    self.info = info
    self.volumes = volumes
  }

  /// Refuses an upgrade in which nodes would run side by side that are more than one release apart. Outdated workers
  /// of newer managers are no obstacle, since the upgrade is their cure.
  package static func requireOneStep(from nodes: [ClusterNode], to version: String) throws(WarrenError) {
    let managers = nodes.filter(\.holdsLog)
    let outdated = managers.filter(\.isOutdated)
    let skipsPrevious = nodes.count > 1 && WarrenVersion.isOlder(WarrenVersion.previous, than: version)
    // The upgrade announces each restart to the managers, which they understand since 0.5.0.
    let lacksCalls = outdated.contains { WarrenVersion.isOlder($0.description.warrenVersion, than: "0.5.0") }
    if outdated.isEmpty || !skipsPrevious && !lacksCalls { return }
    throw ManagerVersions.refusal(of: outdated, managerCount: managers.count, upgradingTo: version)
  }

  /// The workers that are down. An upgrade may skip them, since some clusters never have all machines on at once.
  package var absentWorkers: [ClusterNode] { nodes.filter { $0.state != .ready && !$0.holdsLog } }

  package func without(_ skipped: Set<NodeID>) -> UpgradeProgress {
    var rest = self
    rest.nodes.removeAll { skipped.contains($0.id) }
    return rest
  }

  /// The only node that is down or half upgraded, if the rest of the cluster is healthy; otherwise nil. A failed
  /// upgrade leaves the cluster in this state.
  package var onlyCasualty: ClusterNode? {
    guard let down = nodes.first(where: { $0.state != .ready }) ?? nodes.first(where: \.hasUnfinishedUpgrade)
    else { return nil }
    var rest = self
    rest.nodes.removeAll { $0.id == down.id }
    rest.info.servers.removeAll { $0.id == down.id.rawValue }
    return rest.obstacle == nil ? down : nil
  }

  /// Returns the pending nodes in upgrade order: nodes that are down or half upgraded, then followers, then the leader,
  /// then workers. With this order, leadership changes only once.
  package func order(of pending: Set<NodeID>) -> [ClusterNode] {
    func rank(_ node: ClusterNode) -> Int {
      if node.state != .ready { return -2 }
      if node.hasUnfinishedUpgrade { return -1 }
      return node.id.rawValue == info.leaderID ? 1 : node.isManager ? 0 : 2
    }
    return nodes.filter { pending.contains($0.id) }.sorted { (rank($0), $0.id) < (rank($1), $1.id) }
  }

  /// The reason why no node may restart now, or nil if the cluster is healthy.
  package var obstacle: String? {
    if let node = nodes.first(where: { $0.state != .ready || !$0.runtimeProblem.isEmpty }) {
      return "node \(node.id) is \(node.state == .ready ? "degraded: \(node.runtimeProblem)" : "down")"
    }
    // Allow some lag: the leader of a busy cluster is always a few entries ahead of its followers.
    if let server = info.servers.first(where: { !$0.healthy || $0.lag > 100 }) {
      return "manager \(server.id) \(server.healthy ? "is catching up" : "does not answer")"
    }
    return volumes.first { $0.standbyStatus.state == "promoting" }.map { "volume \($0.name) is failing over" }
  }

  /// Describes the failovers since `earlier`. An upgrade must not cause any.
  package func failovers(since earlier: UpgradeProgress) -> [String] {
    let before = Dictionary(earlier.volumes.map { ($0.id, $0.standbyStatus.lastFailover) }) { $1 }
    return volumes.filter { $0.standbyStatus.hasLastFailover && $0.standbyStatus.lastFailover != before[$0.id] }
      .map { "volume \($0.name) has failed over" }
  }
}

extension ClusterNode {
  /// Whether the node's upgrade is unfinished. The node may then look ready and upgraded although its daemon is down.
  package var hasUnfinishedUpgrade: Bool { orderedRestart?.reason == .upgrade }
}

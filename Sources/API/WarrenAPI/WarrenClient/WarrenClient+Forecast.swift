package import ClusterModel
package import GRPCCore
package import WarrenProto

extension WarrenClient {
  package func loss(
    of node: String, isDrain: Bool = false, movesVolumes: Bool = false, onlyHarm: Bool = false, _ options: CallOptions
  ) async throws -> Warren_V1_NodeLoss {
    let request = Warren_V1_ForecastLossRequest.with {
      $0.nodeID = node
      $0.drain = isDrain
      $0.moveVolumes = movesVolumes
      $0.onlyHarm = onlyHarm
    }
    return try await call { try await $0.forecastLoss(request, options: options) }
  }

  /// What a drain would stop or leave in use on the node. A node that is down has no forecast, and none of its tasks
  /// can be moved by a drain.
  package func drainObstacles(of node: String, movesVolumes: Bool, _ options: CallOptions) async throws -> [String] {
    if try await clusterNodes(options).contains(where: { $0.id.rawValue == node && $0.state == .down }) {
      let tasks = try await allTasks(service: "", node: node, currentOnly: true, options)
      let names = tasks.filter { $0.slot > 0 && $0.desiredState == .running && !$0.status.state.isTerminal }
        .map(\.displayName)
      return names.isEmpty ? [] : ["it is down, and still has \(names.abridgedList); see: warren status"]
    }
    return try await loss(of: node, isDrain: true, movesVolumes: movesVolumes, onlyHarm: true, options).drainObstacles
  }

  /// - Throws: `failedPrecondition` if the node could not be turned off after its drain.
  package func requireSafeDrain(of node: String, movesVolumes: Bool, _ options: CallOptions) async throws {
    let obstacles = try await drainObstacles(of: node, movesVolumes: movesVolumes, options)
    if obstacles.isEmpty { return }
    let command = "warren node drain \(node.shellWord)"
    let move =
      movesVolumes ? "--move-volumes does not help here" : "to move its volumes first: \(command) --move-volumes"
    throw WarrenError(
      .failedPrecondition,
      "node \(node) was not drained; \(obstacles.joined(separator: "; ")); nothing was changed; \(move); "
        + "to drain it all the same: \(command)\(movesVolumes ? " --move-volumes" : "") --force")
  }
}

extension Warren_V1_LossEffect {
  /// The verdict. One that only a newer manager knows counts as the worst.
  package var outcome: LossVerdict {
    get { LossVerdict(rawValue: verdict) ?? .stops }
    set { verdict = newValue.rawValue }
  }
}

extension Warren_V1_NodeLoss {
  package func names(with verdict: LossVerdict) -> [String] { effects.filter { $0.outcome == verdict }.map(\.name) }
}

import ClusterModel
import ClusterStore
package import GRPCCore
import Stacks
package import WarrenProto

extension ManagerAPI {
  package func rebalance(
    request: Warren_V1_RebalanceRequest, context: ServerContext
  ) async throws -> Warren_V1_RebalanceResponse {
    if request.hasAutomatic { return try await setAutomaticRebalance(request) }
    let heldBack = request.singleReplicas ? [] : Rebalancing.heldBack(now: store.now(), in: try await currentView())
    let moves = try await store.update { transaction -> [Warren_V1_TaskMove] in
      if try transaction.outcome(of: "Rebalance", requestID: request.requestID) != nil { return [] }
      var planned = transaction
      let moves = try Rebalancing.rebalance(singleReplicas: request.singleReplicas, now: store.now(), in: &planned)
      try planned.remember("Rebalance", requestID: request.requestID, object: "")
      if !request.dryRun, !moves.isEmpty { transaction = planned }
      return moves
    }
    let view = store.view
    let moving = view.services.filter { $0.isRolling && $0.rollout?.isRebalance == true }
    return .with {
      $0.moves = moves
      $0.heldBack = heldBack
      $0.services = moving.map { serviceAnswer($0, in: view, isListed: true) }
      $0.automatic = view.cluster?.rebalancesAutomatically == true
    }
  }

  private func setAutomaticRebalance(_ request: Warren_V1_RebalanceRequest) async throws -> Warren_V1_RebalanceResponse
  {
    try await store.update { transaction in
      guard var cluster = transaction.view.cluster, cluster.rebalancesAutomatically != request.automatic,
        !request.dryRun
      else { return }
      cluster.rebalancesAutomatically = request.automatic
      try transaction.put(cluster)
    }
    return .with { $0.automatic = request.automatic }
  }
}

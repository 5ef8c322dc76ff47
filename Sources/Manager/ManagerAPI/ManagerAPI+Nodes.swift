import ClusterModel
import Consensus
import Forecast
package import GRPCCore
import ManagerCore
import NodeMembership
import Orchestration
import SwiftProtobuf
import WarrenAPI
package import WarrenProto

extension ManagerAPI {
  package func listNodes(request: Warren_V1_ListNodesRequest, context: ServerContext) async throws
    -> Warren_V1_ListNodesResponse
  {
    let view = try await currentView()
    let (page, next) = try Pager(request.page).page(view.nodes, by: \.id.rawValue, wire: answer)
    return .with {
      $0.nodes = page
      $0.nextPageToken = next
    }
  }

  package func getNode(request: Warren_V1_GetNodeRequest, context: ServerContext) async throws
    -> Warren_V1_GetNodeResponse
  {
    let own = try AuthorizedCall.ownNode()
    if let own, request.id != own.rawValue {
      throw WarrenError(
        .permissionDenied, "node \(own) may see itself only, not \(request.id.quoted); ask as an administrator")
    }
    let node = try await currentView().findNode(request.id)
    return .with { $0.node = answer(node) }
  }

  package func forecastLoss(request: Warren_V1_ForecastLossRequest, context: ServerContext) async throws
    -> Warren_V1_NodeLoss
  {
    try await forecaster.loss(request, in: currentView())
  }

  /// Returns the node as the API shows it, including any clock or network problem that this manager knows of.
  private func answer(_ node: ClusterNode) -> Warren_V1_Node {
    var answer = node.wire
    if node.memberID != 0 { answer.clockProblem = overview().clockProblem(of: node.member, now: store.now()) ?? "" }
    answer.networkProblem = AddressRules.networkProblem(of: node, in: store.view) ?? ""
    answer.reserved = store.view.occupancy(of: node.id).reserved.wire
    return answer
  }
}

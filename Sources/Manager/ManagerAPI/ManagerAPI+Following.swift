import ClusterModel
import ClusterStore
package import GRPCCore
import ManagerCore
import Stacks
package import WarrenProto

extension ManagerAPI {
  package func listStacks(
    request: Warren_V1_ListStacksRequest, context: ServerContext
  ) async throws -> Warren_V1_ListStacksResponse {
    Followers.list(for: request.nodeID.isEmpty ? nil : NodeID(request.nodeID), in: try await currentView())
  }

  package func followCheckout(
    request: Warren_V1_FollowCheckoutRequest, context: ServerContext
  ) async throws -> Warren_V1_FollowCheckoutResponse {
    try await store.update { try Followers.apply(request, now: store.now(), in: &$0) }
    // A transaction for each, because all stacks with their files may not fit into one Raft entry.
    for result in request.report.results {
      try await store.update { try Followers.record(result, now: store.now(), in: &$0) }
    }
    return .init()
  }
}

package import ClusterModel
import Protection

extension Dispatcher {
  /// - Returns: an answer for each request, in their order.
  package func answer(_ requests: [LeaseRequest], of node: NodeID) async throws -> [LeaseAnswer] {
    try await grantor?.answer(requests, of: node) ?? requests.map { _ in .refused }
  }

  /// Nil without a session.
  package func sessionAge(of node: NodeID) -> Duration? { sessions[node]?.age?.elapsed }
}

package import ClusterModel
import Protection

extension Dispatcher {
  /// Answers a worker's lease requests. All are refused if this dispatcher has no `LeaderGrantor`.
  /// - Returns: one answer for each request, in the same order.
  package func answer(_ requests: [LeaseRequest], of node: NodeID) async throws -> [LeaseAnswer] {
    try await grantor?.answer(requests, of: node) ?? requests.map { _ in .refused }
  }

  /// How long the node's current session has been open; nil without a session.
  package func sessionAge(of node: NodeID) -> Duration? { sessions[node]?.age?.elapsed }
}

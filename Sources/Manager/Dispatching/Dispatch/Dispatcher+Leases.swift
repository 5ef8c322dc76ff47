package import ClusterModel
import ClusterStore
import Protection

extension Dispatcher {
  /// Answers a worker's lease requests. All are refused if this dispatcher has no `LeaderGrantor`.
  /// - Returns: one answer for each request, in the same order.
  package func answer(_ requests: [LeaseRequest], of node: NodeID) async throws -> [LeaseAnswer] {
    // `Promotion.isFinal` relies on a new daemon's start being stored before that daemon gets a lease.
    let startedAt = postponed[node]?.node.description.startedAt
    let isStored = startedAt == nil || startedAt == store.view.node(node)?.description.startedAt
    guard let grantor, isStored else { return requests.map { _ in .refused } }
    return try await grantor.answer(requests, of: node)
  }

  /// How long the node's current session has been open; nil without a session.
  package func sessionAge(of node: NodeID) -> Duration? { sessions[node]?.age?.elapsed }
}

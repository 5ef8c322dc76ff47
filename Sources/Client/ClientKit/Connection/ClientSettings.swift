import ClusterModel
import GRPCCore
import WarrenAPI

extension GlobalOptions {
  /// Runs `body` with a connection to the cluster.
  func withClient<Result: Sendable>(patience: Duration = .seconds(2), _ body: (WarrenClient) async throws -> Result)
    async throws -> Result
  {
    try await target().withClient(patience: patience, mayBeStale: stale, loginTimeout: timeout, body)
  }

  func target() async throws -> ClusterTarget {
    try await ClusterTarget.find(socket: socket, manager: manager, context: context).target
  }

  /// Connects for a single call. `body` gets `callOptions`.
  func call<Result: Sendable>(
    needing level: FeatureLevel? = nil, _ body: (WarrenClient.Stub, CallOptions) async throws -> Result
  ) async throws -> Result {
    try await withClient { client in
      guard let level else { return try await client.call { try await body($0, callOptions) } }
      return try await client.call(needing: level) { try await body($0, callOptions) }
    }
  }

  /// For calls that answer at once.
  var callOptions: CallOptions { .limited(to: timeout ?? .seconds(60)) }

  /// For streams, which last as long as they last unless a limit was given.
  var streamOptions: CallOptions { .limited(to: timeout) }

  /// How long to wait for a service to converge.
  var convergenceTimeout: Duration { timeout ?? .seconds(600) }
}

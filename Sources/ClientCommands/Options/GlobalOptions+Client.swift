import ClusterModel
import ClusterTLS
import GRPCCore
import ProgramSupport
import WarrenAPI

extension GlobalOptions {
  /// Runs `body` with a connection to the cluster.
  func withClient<Result: Sendable>(patience: Duration = .seconds(2), _ body: (WarrenClient) async throws -> Result) async throws -> Result {
    switch try await target() {
    case .sockets(let sockets): return try await withClient(over: sockets, patience, body)
    case .managers(let addresses, let credentials):
      let tls = ManagerTLS(CurrentCredentials(credentials), now: { .now })
      return try await WarrenClient.connected(to: ManagerReach(addresses), tls: tls, patience: patience, mayBeStale: stale, body)
    }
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

  /// Over the first of the sockets that takes one.
  private func withClient<Result: Sendable>(
    over sockets: [String], _ patience: Duration, _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    guard let socket = sockets.count == 1 ? sockets[0] : sockets.first(where: DaemonSocket.isServed) else {
      throw WarrenError(.unavailable, "no manager answers; tried \(sockets.joined(separator: ", ")); start one, or name another with --manager")
    }
    return try await WarrenClient.connected(to: socket, patience: patience, mayBeStale: stale, body)
  }

  /// For calls that answer at once.
  var callOptions: CallOptions { .limited(to: timeout ?? .seconds(60)) }

  /// For streams, which last as long as they last unless a limit was given.
  var streamOptions: CallOptions { .limited(to: timeout) }

  /// How long to wait for a service to converge.
  var convergenceTimeout: Duration { timeout ?? .seconds(600) }
}

import ClusterModel
package import GRPCCore
package import WarrenAPI

/// The client's connection settings and timeout. A nil setting falls back to the environment or the default.
package struct ClientSettings: Sendable {
  package var socket: String?
  package var manager: String?
  package var context: String?
  /// Whether reads may be answered by a manager that has no quorum.
  package var mayBeStale = false
  package var timeout: Duration?
  private var checksVersions = true

  package init(
    socket: String? = nil, manager: String? = nil, context: String? = nil, mayBeStale: Bool = false,
    timeout: Duration? = nil
  ) {
    self.socket = socket
    self.manager = manager
    self.context = context
    self.mayBeStale = mayBeStale
    self.timeout = timeout
  }

  /// These settings without the check of `ManagerVersions`. Only for calls that every release understands alike.
  package var acceptingOldManagers: ClientSettings {
    var settings = self
    settings.checksVersions = false
    return settings
  }

  /// Runs `body` with a connection to the cluster.
  package func withClient<Result: Sendable>(
    patience: Duration = .seconds(2), _ body: (WarrenClient) async throws -> Result
  )
    async throws -> Result
  {
    try await target().withClient(
      patience: patience, mayBeStale: mayBeStale, loginTimeout: timeout, checksVersions: checksVersions, body)
  }

  package func target() async throws -> ClusterTarget {
    try await ClusterTarget.find(socket: socket, manager: manager, context: context).target
  }

  /// Connects for a single call. `body` gets `callOptions`.
  package func call<Result: Sendable>(
    _ body: (WarrenClient.Stub, CallOptions) async throws -> Result
  ) async throws -> Result {
    try await withClient { client in try await client.call { try await body($0, callOptions) } }
  }

  /// The options for unary calls, which time out after a minute by default.
  package var callOptions: CallOptions { .limited(to: timeout ?? .seconds(60)) }

  /// The options for streams, which have no time limit unless `timeout` is set.
  package var streamOptions: CallOptions { .limited(to: timeout) }

  /// How long to wait for a service to converge.
  package var convergenceTimeout: Duration { timeout ?? .seconds(600) }
}

import Synchronization
import WarrenAPI

/// The single SSH connection that carries all of a command's calls to a cluster. It lasts until the process ends. It is
/// shared because firewalls limit SSH logins: `ufw limit ssh` blocks the sixth connection within 30 s.
struct SSHConnection: Sendable {
  private static let opened = Mutex<[Set<SSHDestination>: SSHConnection]>([:])

  let tunnel: SSHTunnel
  private let client: WarrenClient

  /// Returns the process's connection to the context's managers, and logs in if there is none yet.
  static func shared(to context: SSHContext, loginTimeout: Duration?) async throws -> SSHConnection {
    let managers = Set(context.managers)
    if let known = opened.withLock({ $0[managers] }) { return known }
    let tunnel = SSHTunnel(context, timeout: loginTimeout)
    let path = try await tunnel.open()
    // Every reconnect is a new SSH login, so back off enough to stay below the rate limit of the ufw firewall.
    let client = try WarrenClient.lasting(to: path, of: tunnel, backoff: .seconds(1)...(.seconds(8)))
    let connection = SSHConnection(tunnel: tunnel, client: client)
    opened.withLock { $0[managers] = connection }
    return connection
  }

  func withClient<Result: Sendable>(
    patience: Duration, mayBeStale: Bool, _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    var client = client
    // Retry calls for at least 10 s, because reconnecting requires a new SSH login.
    client.patience = max(patience, .seconds(10))
    return try await mayBeStale ? StaleReads.allowed { try await body(client) } : body(client)
  }
}

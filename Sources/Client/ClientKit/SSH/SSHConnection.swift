import ClusterModel
import Synchronization
import WarrenAPI

/// A command's one connection to a cluster through SSH, which carries all of its calls and streams until the process
/// ends. Each further connection would need another SSH login, and `ufw limit ssh` refuses the sixth in 30 s.
struct SSHConnection: Sendable {
  private static let opened = Mutex<[Set<SSHDestination>: SSHConnection]>([:])

  let tunnel: SSHTunnel
  private let path: String
  private let client: WarrenClient

  /// Returns the process's connection to the context's managers, and logs in if there is none yet.
  static func shared(to context: SSHContext, loginTimeout: Duration?) async throws -> SSHConnection {
    let managers = Set(context.managers)
    if let known = opened.withLock({ $0[managers] }) { return known }
    let tunnel = SSHTunnel(context, timeout: loginTimeout)
    let path = try await tunnel.open()
    // Each reconnection is a login too, so the backoff keeps their rate below ufw's limit.
    let client = try WarrenClient.lasting(to: path, backoff: .seconds(1)...(.seconds(8)))
    let connection = SSHConnection(tunnel: tunnel, path: path, client: client)
    opened.withLock { $0[managers] = connection }
    return connection
  }

  func withClient<Result: Sendable>(
    patience: Duration, mayBeStale: Bool, _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    var client = client
    // Wait long enough for the new login that a lost connection needs.
    client.patience = max(patience, .seconds(10))
    do {
      return try await mayBeStale ? StaleReads.allowed { try await body(client) } : body(client)
    } catch let error as WarrenError where error.message.contains(path) {
      let message = "the manager at \(tunnel.manager.url) does not answer, or the connection was lost; try again"
      throw tunnel.failure ?? WarrenError(error.code, message)
    }
  }
}

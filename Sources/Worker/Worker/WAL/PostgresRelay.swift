import ClusterModel
import Sockets
import VolumeStorage

/// Carries one connection between a standby server and its primary. The primary's answers are passed on unread.
struct PostgresRelay: Sendable {
  private static let chunkBytes = 64 << 10

  let client: Socket
  let server: Socket

  /// Runs until either end closes the connection, or `filter` throws.
  /// - Parameter filter: returns the message to send to the server, if any. Without it, no message is read.
  func run(_ filter: (@Sendable (PostgresRequest) throws -> PostgresRequest?)? = nil) async throws {
    defer { for socket in [client, server] { socket.shutDown() } }
    for socket in [client, server] { socket.setTimeout(seconds: 0) }
    try await firstToEnd(
      { try await onOwnThread { if let filter { try passRequests(filter) } else { pass(from: client, to: server) } } },
      { try await onOwnThread { pass(from: server, to: client) } })
  }

  private func passRequests(_ filter: (PostgresRequest) throws -> PostgresRequest?) throws {
    var isFirst = true
    do {
      while true {
        if let request = try filter(PostgresRequest(from: client, isFirst: isFirst)) { try server.send(request.bytes) }
        isFirst = false
      }
    } catch is SystemError {}
  }

  private func pass(from source: Socket, to target: Socket) {
    while let bytes = try? source.receive(atMost: Self.chunkBytes).bytes, !bytes.isEmpty {
      guard (try? target.send(bytes)) != nil else { return }
    }
  }
}

import ClusterModel
import Glibc
import Sockets
import VolumeStorage

/// Carries one connection between a PostgreSQL client and its server. The server's answers are passed on unread.
struct PostgresRelay: Sendable {
  private static let chunkBytes = 1 << 20

  let client: Socket
  let server: Socket
  /// How long to wait after a short read. Without it, each commit would wake four processes on two machines.
  var pauseMicroseconds: UInt32 = 0

  /// Runs until either end closes the connection, or `filter` throws.
  /// - Parameter filter: returns the message to send to the server.
  func run(_ filter: @escaping @Sendable (PostgresRequest) throws -> PostgresRequest) async throws {
    defer { for socket in [client, server] { socket.shutDown() } }
    for socket in [client, server] { socket.setTimeout(seconds: 0) }
    try await firstToEnd(
      { try await onOwnThread { try passRequests(filter) } }, { try await onOwnThread { try passAnswers() } })
  }

  private func passRequests(_ filter: (PostgresRequest) throws -> PostgresRequest) throws {
    var isFirst = true
    do {
      while true {
        try server.send(try filter(PostgresRequest(from: client, isFirst: isFirst)).bytes)
        isFirst = false
      }
    } catch is SystemError {}
  }

  private func passAnswers() throws {
    while let bytes = try? server.receive(atMost: Self.chunkBytes).bytes, !bytes.isEmpty {
      guard (try? client.send(bytes)) != nil else { return }
      if pauseMicroseconds > 0, !server.isReadable(withinMilliseconds: 0) { usleep(pauseMicroseconds) }
    }
  }
}

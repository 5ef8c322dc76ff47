import ClusterModel
import Foundation
import Sockets

/// The control connection of one transfer to a standby. Both ends send empty frames as heartbeats, so a dead peer is
/// detected even during a long step.
struct ReplicationLink: Sendable {
  private static let heartbeat = Duration.seconds(3)
  private static let silenceSeconds = 20

  private let connection: PeerConnection
  private let inbox: AsyncStream<ReplicationMessage>

  /// Runs `body` with a link, and cancels it if the peer fails, closes the connection or stops sending heartbeats.
  static func run<Value: Sendable>(
    over connection: PeerConnection, _ body: @escaping @Sendable (ReplicationLink) async throws -> Value
  ) async throws -> Value {
    connection.socket.setTimeout(seconds: silenceSeconds)
    defer { connection.socket.shutDown() }
    let heartbeats = Task {
      while true {
        try await Task.sleep(for: heartbeat)
        try await connection.send([])
      }
    }
    defer { heartbeats.cancel() }
    let (inbox, sink) = AsyncStream.makeStream(of: ReplicationMessage.self, bufferingPolicy: .bufferingOldest(4))
    return try await withCancellation {
      try await read(connection, into: sink)
    } _: {
      try await body(ReplicationLink(connection: connection, inbox: inbox))
    }
  }

  func send(_ message: ReplicationMessage) async throws {
    try await connection.send(Array(try JSONEncoder().encode(message)))
  }

  func receive() async throws -> ReplicationMessage {
    for await message in inbox { return message }
    throw CancellationError()
  }

  func ask(_ message: ReplicationMessage) async throws -> ReplicationMessage {
    try await send(message)
    return try await receive()
  }

  /// Sends a message, and waits for the answer `done`.
  func tell(_ message: ReplicationMessage) async throws {
    guard case .done = try await ask(message) else { throw ReplicationMessage.unexpected }
  }

  /// Forwards incoming messages to `sink` until the link fails.
  /// - Returns: the failure that the other end reports, or a protocol error.
  private static func read(
    _ connection: PeerConnection, into sink: AsyncStream<ReplicationMessage>.Continuation
  ) async throws -> WarrenError {
    while true {
      let bytes = try await connection.receive()
      if bytes.isEmpty { continue }
      let message = try? JSONDecoder().decode(ReplicationMessage.self, from: Data(bytes))
      if case .failed(let code, let text) = message {
        let code = WarrenError.Code(rawValue: code) ?? .internalError
        return WarrenError(code, "on the receiving node: \(text.clipped(toBytes: 900))")
      }
      guard let message else { return ReplicationMessage.unexpected }
      if case .dropped = sink.yield(message) { return ReplicationMessage.unexpected }
    }
  }
}

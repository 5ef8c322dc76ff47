package import HTTPTypes
package import HummingbirdCore
package import Logging
package import NIOCore
import NIOPosix
import Synchronization

/// Serves Hummingbird's HTTP/1.1 on a socket that is already listening, with limits on connections, sizes and times.
///
/// Hummingbird's own server binds a new socket, but Warren's sockets need permissions or must outlive the process.
package struct HTTPServer: Sendable {
  package static let headerLimit = 16 << 10
  /// The connection of the request that is being answered.
  @TaskLocal static var connection: (any Channel)?

  /// Adds channel handlers, such as TLS, before the HTTP handlers. Called on the event loop of each new connection.
  package var prepare: @Sendable (any Channel) throws -> Void = { _ in }

  private let connectionLimit: Int
  /// The time limit for an idle connection, for a request's head, and for a response that is not streamed.
  private let timeout: Duration
  private let logger: Logger
  private let respond: @Sendable (Request) async -> Response

  package init(
    connectionLimit: Int, timeout: Duration, logger: Logger, respond: @escaping @Sendable (Request) async -> Response
  ) {
    (self.connectionLimit, self.timeout, self.logger, self.respond) = (connectionLimit, timeout, logger, respond)
  }

  /// Serves until cancelled, and then closes the descriptor and returns normally.
  /// - Parameter listening: called with the listening channel.
  package func run(on descriptor: CInt, listening: (any Channel) -> Void = { _ in }) async throws {
    do { try await accept(on: descriptor, listening) } catch is CancellationError {}
  }

  private func accept(on descriptor: CInt, _ listening: (any Channel) -> Void) async throws {
    let http = HTTP1Channel(
      responder: { request, writer, channel in try await answer(request, writer, on: channel) },
      configuration: .init(
        idleTimeout: TimeAmount(timeout),
        httpDecoderConfiguration: .init(
          maxHeaderFieldSize: Self.headerLimit, maxHeaderListSize: Self.headerLimit, maxHeaderFieldCount: 100)))
    let listener = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .bind(descriptor) { channel in
        channel.eventLoop.makeCompletedFuture { try prepare(channel) }
          .flatMap { http.setup(channel: channel, logger: logger) }.map { AcceptedConnection($0) }
      }
    listening(listener.channel)
    let open = ConnectionCount()
    try await withThrowingDiscardingTaskGroup { group in
      try await listener.executeThenClose { connections in
        for try await accepted in connections {
          let connection = accepted.take()
          let isWelcome = open.value.add(1, ordering: .relaxed).newValue <= connectionLimit
          if !isWelcome { connection.channel.close(promise: nil) }
          group.addTask {
            await withTaskCancellationHandler {
              await http.handle(value: connection, logger: logger)
            } onCancel: {
              connection.channel.close(promise: nil)
            }
            open.value.subtract(1, ordering: .relaxed)
          }
        }
      }
    }
  }

  private func answer(_ request: Request, _ writer: consuming ResponseWriter, on channel: any Channel) async throws {
    var response = await Self.$connection.withValue(channel) { await respond(request) }
    let isStream = response.body.contentLength == nil && request.method != .head
    // No handler reads a body. If a request has one, the client gets a second to read the answer and is then
    // disconnected, so that it cannot send forever.
    let hasBody = request.headers[.transferEncoding] != nil || (request.headers[.contentLength] ?? "0") != "0"
    if hasBody || isStream { response.headers[.connection] = "close" }
    if hasBody { channel.eventLoop.scheduleTask(in: .seconds(1)) { channel.close(promise: nil) } }
    guard isStream else {
      let timer = channel.eventLoop.scheduleTask(in: TimeAmount(timeout)) { channel.close(promise: nil) }
      defer { timer.cancel() }
      return try await writer.write(
        response: response.head, body: request.method == .head ? ResponseBody() : response.body)
    }
    defer { channel.close(promise: nil) }
    let (stream, body) = (try await writer.writeHead(response.head), response.body)
    try await request.body.consumeWithCancellationOnInboundClose { _ in try await body.write(stream) }
  }
}

private final class ConnectionCount: Sendable {
  let value = Atomic(0)
}

extension Response {
  package init(_ status: HTTPResponse.Status, type: String, text: String) {
    self.init(
      status: status, headers: [.contentType: type, .cacheControl: "no-store"],
      body: ResponseBody(byteBuffer: ByteBuffer(string: text)))
  }
}

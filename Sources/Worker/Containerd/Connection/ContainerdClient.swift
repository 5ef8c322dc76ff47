import ClusterModel
package import GRPCCore
package import GRPCNIOTransportHTTP2Posix
import GRPCSupport
package import Logging
import NIOCore
package import SwiftProtobuf

/// One connection to containerd's socket, for one containerd namespace.
///
/// The client reconnects after containerd restarts. A call made meanwhile waits for the socket until its timeout. A
/// call that was under way fails with `unavailable`, and its caller decides whether to repeat it.
package final class ContainerdClient: Sendable {
  package typealias Transport = HTTP2ClientTransport.Posix

  /// containerd keeps the containers, images and snapshots of different namespaces apart.
  package let namespace: String
  package let socketPath: String
  package let logger: Logger
  /// The gRPC client to pass to generated stubs, as in `Containerd_Services_Tasks_V1_Tasks.Client(wrapping: grpc)`.
  package let grpc: GRPCClient<Transport>

  /// containerd's limit on the size of a message, in either direction.
  private static let messageLimit = 16 << 20
  private static let shutdownGrace = Duration.milliseconds(500)

  package init(socketPath: String, namespace: String = "warren", logger: Logger) throws {
    self.socketPath = socketPath
    self.namespace = namespace
    self.logger = logger
    let transport = try Transport(
      target: .unixDomainSocket(path: socketPath, authority: "localhost"), transportSecurity: .plaintext,
      config: .defaults { config in
        config.backoff.initial = .milliseconds(50)
        config.backoff.max = .seconds(1)
        config.connection.flushCoalescing = nil
        config.http2.targetWindowSize = 1 << 20
        config.channelDebuggingCallbacks.onCreateHTTP2Stream = ClosedStreamGuard.install
        config.channelDebuggingCallbacks.onCreateTCPConnection = { channel in
          channel.eventLoop.makeCompletedFuture {
            // Allow unlimited streams, because each running container keeps one `Wait` call open.
            try channel.pipeline.syncOperations.addHandlers(
              [UnlimitedStreams(), PingShield(), FrameBoundary()], position: .first)
          }
        }
      })
    grpc = GRPCClient(transport: transport)
  }

  /// Maintains the connection until the task is cancelled. Calls to containerd wait until `run` has started.
  package func run() async {
    // Use a separate task: cancelling the connections along with a call can hang it. See `GRPCClient.whileConnected`.
    let connections = Task { try? await grpc.runConnections() }
    await withTaskCancellationHandler {
      await connections.value
    } onCancel: {
      grpc.beginGracefulShutdown()
      // A graceful shutdown has no deadline and could delay the node's stop or role change, so cancel it after a while.
      Task {
        try await Task.sleep(for: Self.shutdownGrace)
        connections.cancel()
      }
    }
  }

  /// Makes one call with the namespace, an optional lease, a timeout and this client's message limits.
  ///
  /// - Parameters:
  ///   - action: the text that follows "could not" in an error message, such as `create the container web.1`.
  ///   - timeout: nil for calls that may take any time, such as `Wait`. Waiting for the socket counts against it.
  ///   - lease: protects what the call creates from garbage collection.
  /// - Throws: `WarrenError`, and `CancellationError` when the calling task was cancelled.
  package func call<Result: Sendable>(
    _ action: @autoclosure () -> String, timeout: Duration? = .seconds(30), lease: String? = nil,
    _ body: (Metadata, CallOptions) async throws -> Result
  ) async throws -> Result {
    var metadata: Metadata = ["containerd-namespace": "\(namespace)"]
    if let lease { metadata.addString(lease, forKey: "containerd-lease") }
    var options = CallOptions.defaults
    options.timeout = timeout
    options.waitForReady = true
    options.maxRequestMessageBytes = Self.messageLimit
    options.maxResponseMessageBytes = Self.messageLimit
    logger.trace("containerd.call", metadata: ["action": "\(action())"])
    do {
      let result = try await body(metadata, options)
      logger.trace("containerd.answer", metadata: ["action": "\(action())"])
      return result
    } catch let error as RPCError {
      if Task.isCancelled { throw CancellationError() }
      throw WarrenError(error, action: action(), socketPath: socketPath)
    }
  }

  /// A method of a generated client with one request and one response, such as `tasks.start`.
  package typealias UnaryMethod<Request, Response: Sendable> =
    @Sendable (
      Request, Metadata, CallOptions, @escaping @Sendable (ClientResponse<Response>) async throws -> Response
    ) async throws -> Response

  /// Calls a unary method through `call`. `fill` sets the fields of the request.
  @discardableResult
  package func unary<Request: Message, Response>(
    _ action: @autoclosure () -> String, timeout: Duration? = .seconds(30), lease: String? = nil,
    _ method: UnaryMethod<Request, Response>, _ fill: (inout Request) -> Void = { _ in }
  ) async throws -> Response {
    let request = Request.with(fill)
    return try await call(action(), timeout: timeout, lease: lease) { metadata, options in
      try await method(request, metadata, options) { try $0.message }
    }
  }

  /// Makes a call that creates an object in containerd. After a cancellation, this method still waits a few seconds for
  /// the response. Otherwise containerd could create the object after the caller has cleaned up.
  /// - Throws: the errors of `call`. After a `CancellationError`, the object may exist.
  @discardableResult
  func making<Request: Message, Response>(
    _ action: String, timeout: Duration? = .seconds(30), _ method: @escaping UnaryMethod<Request, Response>,
    _ fill: @escaping @Sendable (inout Request) -> Void
  ) async throws -> Response {
    let result = try await Self.finishing { try await self.unary(action, timeout: timeout, method, fill) }
    try Task.checkCancellation()
    return result
  }

  /// Runs `work`. If the caller is cancelled, `work` gets `patience` more time to finish. That time is limited because
  /// containerd may be down.
  static func finishing<Result: Sendable>(
    patience: Duration = .seconds(5), _ work: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    try Task.checkCancellation()
    let task = Task { try await work() }
    return try await withTaskCancellationHandler {
      try await task.value
    } onCancel: {
      Task {
        try? await Task.sleep(for: patience)
        task.cancel()
      }
    }
  }

  /// Makes a call that removes something, even if the caller's task is cancelled. Errors are ignored.
  func cleanUp<Request: Message, Response>(
    _ action: String, _ method: @escaping UnaryMethod<Request, Response>,
    _ fill: @escaping @Sendable (inout Request) -> Void
  ) async {
    await Task { _ = try? await unary(action, timeout: .seconds(10), method, fill) }.value
  }

  /// containerd's own version, such as `1.6.20~ds1` or `v2.1.4`.
  package func version(timeout: Duration = .seconds(5)) async throws -> String {
    let service = Containerd_Services_Version_V1_Version.Client(wrapping: grpc)
    return try await unary("tell its version", timeout: timeout, service.version).version
  }

  /// Runs `body` without a time limit. Meanwhile polls containerd's version, and cancels `body` if a poll fails.
  /// - Throws: `WarrenError(.deadlineExceeded)` or `.unavailable` if containerd hangs, and what `body` throws.
  package func whileAnswering<Result: Sendable>(
    first: Duration = .seconds(5), every interval: Duration = .seconds(5), within limit: Duration = .seconds(20),
    _ body: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    _ = try await version(timeout: first)
    return try await withCancellation(
      when: {
        while true {
          try await Task.sleep(for: interval)
          _ = try await self.version(timeout: limit)
        }
      }, body)
  }
}

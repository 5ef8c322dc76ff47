import ClusterModel
package import GRPCCore
package import GRPCNIOTransportHTTP2Posix
import GRPCSupport
package import Logging
import NIOCore
package import SwiftProtobuf

/// One connection to containerd's socket, for one containerd namespace.
///
/// Connects again by itself after a restart of containerd: a call made meanwhile waits for the socket until its
/// timeout; a call that was under way fails with `unavailable`, and its caller knows whether it may be repeated.
package final class ContainerdClient: Sendable {
  package typealias Transport = HTTP2ClientTransport.Posix

  /// containerd keeps the containers, images and snapshots of different namespaces apart.
  package let namespace: String
  package let socketPath: String
  package let logger: Logger
  /// For the generated clients: `Containerd_Services_Tasks_V1_Tasks.Client(wrapping: client.grpc)`.
  package let grpc: GRPCClient<Transport>

  /// containerd's own limit on a message, each way.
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
            // Each container holds a call to Wait for as long as it runs.
            try channel.pipeline.syncOperations.addHandlers([UnlimitedStreams(), PingShield()], position: .first)
          }
        }
      })
    grpc = GRPCClient(transport: transport)
  }

  /// Keeps the connection until the task is cancelled. Calls wait until this runs.
  package func run() async {
    // In a task of their own, for the reason that `whileConnected` gives.
    let connections = Task { try? await grpc.runConnections() }
    await withTaskCancellationHandler {
      await connections.value
    } onCancel: {
      grpc.beginGracefulShutdown()
      // A graceful shutdown has no deadline, and a node that stops or changes its role waits for this one.
      Task {
        try await Task.sleep(for: Self.shutdownGrace)
        connections.cancel()
      }
    }
  }

  /// Makes one call with the namespace, an optional lease, a timeout and this client's message limits.
  ///
  /// - Parameters:
  ///   - action: what was asked for, after "could not": `create the container web.1`.
  ///   - timeout: nil for calls that may last, such as `Wait`. It includes waiting for containerd to answer at all.
  ///   - lease: what the call creates is kept from garbage collection by this lease.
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

  /// `call` for a unary method. `fill` sets the fields of the request.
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

  /// Makes a call that makes something, and waits for its end for a while also when the caller's task is cancelled:
  /// containerd may go on with it, and what is removed meanwhile would be made afterwards.
  /// - Throws: also `CancellationError`; then it may have been made.
  @discardableResult
  func making<Request: Message, Response>(
    _ action: String, timeout: Duration? = .seconds(30), _ method: @escaping UnaryMethod<Request, Response>,
    _ fill: @escaping @Sendable (inout Request) -> Void
  ) async throws -> Response {
    let result = try await Self.finishing { try await self.unary(action, timeout: timeout, method, fill) }
    try Task.checkCancellation()
    return result
  }

  /// Does something that a cancellation must not cut short; after `patience` it does, as containerd may be gone.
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

  /// Makes a call that removes something, as well as it can be done and whatever became of the caller's task.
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

  /// Does work that may take any time, for as long as containerd answers at all: one that hangs would keep it waiting
  /// for ever.
  ///
  /// - Throws: `WarrenError(.deadlineExceeded)` or `.unavailable` when it does not answer, and what `body` throws.
  package func whileAnswering<Result: Sendable>(
    first: Duration = .seconds(5), every interval: Duration = .seconds(5), within limit: Duration = .seconds(20),
    _ body: @escaping @Sendable () async throws -> Result
  ) async throws -> Result {
    _ = try await version(timeout: first)
    return try await withCancellation(
      when: {
        while true {
          // A containerd that hangs sends nothing that could be waited for: it has to be asked now and then.
          try await Task.sleep(for: interval)
          _ = try await self.version(timeout: limit)
        }
      }, body)
  }
}

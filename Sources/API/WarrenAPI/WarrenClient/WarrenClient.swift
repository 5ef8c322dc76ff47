import ClusterModel
package import ClusterTLS
import GRPCCore
package import GRPCNIOTransportHTTP2Posix
import GRPCSupport
import NIOCore
import NIOPosix
package import WarrenProto

/// A connection to a cluster, through one of its managers. Failures come out as `WarrenError`s.
package struct WarrenClient: Sendable {
  package typealias Stub = Warren_V1_WarrenAPI.Client<HTTP2ClientTransport.Posix>

  private enum Way: Sendable {
    /// The unix socket of the manager on this machine.
    case socket(String, EventLoopExecutor)
    /// A local unix socket that forwards to a remote manager.
    case tunnel(any ManagerTunnel, EventLoopExecutor)
    /// TLS to whichever manager answers.
    case network(ManagerReach, handshakeTimeout: Duration)
  }

  /// The generated gRPC client. Use it only inside `call` and `stream`.
  package let stub: Stub
  private let way: Way
  /// How long `call` keeps retrying while no manager answers.
  package var patience: Duration

  /// Connects to the manager on this machine for as long as `body` runs. A lost connection is reopened.
  package static func connected<Result: Sendable>(
    to socketPath: String, patience: Duration = .seconds(2), mayBeStale: Bool = false,
    isolation: isolated (any Actor)? = #isolation,
    _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    let executor = EventLoopExecutor(MultiThreadedEventLoopGroup.singleton.next())
    let transport = try transport(to: socketPath, on: executor, backoff: .milliseconds(50)...(.seconds(1)))
    let client = client(by: transport, mayBeStale: mayBeStale)
    return try await client.whileConnected(on: executor) {
      try await body(WarrenClient(stub: Stub(wrapping: client), way: .socket(socketPath, executor), patience: patience))
    }
  }

  /// Returns a client for a tunnel's unix socket that stays connected for the life of the process.
  /// - Parameter backoff: the pauses between attempts to reconnect.
  package static func lasting(
    to socketPath: String, of tunnel: any ManagerTunnel, backoff: ClosedRange<Duration>
  ) throws -> WarrenClient {
    let executor = EventLoopExecutor(MultiThreadedEventLoopGroup.singleton.next())
    let client = client(by: try transport(to: socketPath, on: executor, backoff: backoff), mayBeStale: false)
    Task(executorPreference: executor) { _ = try? await client.runConnections() }
    return WarrenClient(stub: Stub(wrapping: client), way: .tunnel(tunnel, executor), patience: .seconds(2))
  }

  private static func transport(
    to socketPath: String, on executor: EventLoopExecutor, backoff: ClosedRange<Duration>
  ) throws -> HTTP2ClientTransport.Posix {
    try HTTP2ClientTransport.Posix(
      target: .unixDomainSocket(path: socketPath, authority: "localhost"), transportSecurity: .plaintext,
      config: .defaults { config in
        // Use a small flow control window. While the socket is unwritable, swift-nio-http2 1.46 queues a WINDOW_UPDATE
        // for each frame that it reads. With the default of 8 MiB, their sum overflows the window, and the connection
        // fails.
        config.http2.targetWindowSize = ManagerReach.windowSize
        config.connection.flushCoalescing = nil
        config.connection.maxIdleTime = nil
        config.backoff.initial = backoff.lowerBound
        config.backoff.max = backoff.upperBound
        config.channelDebuggingCallbacks.onCreateHTTP2Stream = ClosedStreamGuard.install
        config.channelDebuggingCallbacks.onCreateTCPConnection = { channel in
          channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(FrameBoundary(), position: .first)
          }
        }
      },
      serviceConfig: .warren, eventLoopGroup: executor.loop)
  }

  /// Connects over TLS to the first reachable manager, and fails over to another manager if the connection is lost.
  package static func connected<Result: Sendable>(
    to managers: ManagerReach, tls: ManagerTLS, patience: Duration = .seconds(2), mayBeStale: Bool = false,
    isolation: isolated (any Actor)? = #isolation,
    _ body: (WarrenClient) async throws -> Result
  ) async throws -> Result {
    let client = client(by: try managers.transport(tls, serviceConfig: .warren), mayBeStale: mayBeStale)
    return try await client.whileConnected {
      let way = Way.network(managers, handshakeTimeout: tls.patience)
      return try await body(WarrenClient(stub: Stub(wrapping: client), way: way, patience: patience))
    }
  }

  private static func client(by transport: HTTP2ClientTransport.Posix, mayBeStale: Bool) -> GRPCClient<
    HTTP2ClientTransport.Posix
  > {
    GRPCClient(transport: transport, interceptors: [RequestLimit(), StaleReads(isAlwaysAllowed: mayBeStale)])
  }

  /// Makes a unary call. While no manager answers, it retries until the `patience` timeout expires.
  ///
  /// A retry may repeat a call that took effect but whose response was lost. A call that changes state must therefore
  /// carry a request id, created outside `body` so that every attempt sends the same id.
  package func call<Result: Sendable>(
    isolation: isolated (any Actor)? = #isolation, _ body: (Stub) async throws -> Result
  ) async throws -> Result {
    let clock = ContinuousClock()
    let deadline = clock.now + patience
    var backoff = ExponentialBackoff(.milliseconds(50)...(.milliseconds(500)))
    while true {
      do {
        return try await withTaskExecutorPreference(executor) { try await body(stub) }
      } catch let error as RPCError {
        guard error.code == .unavailable, clock.now + backoff.delay < deadline, mayBecomeAvailable else {
          throw warrenError(error)
        }
      }
      try await clock.sleep(for: backoff.next())
    }
  }

  /// Makes a streaming call without retries, because messages that were already delivered cannot be taken back.
  package func stream<Result: Sendable>(
    isolation: isolated (any Actor)? = #isolation, _ body: (Stub) async throws -> Result
  ) async throws -> Result {
    do {
      return try await body(stub)
    } catch let error as RPCError {
      throw await refusal(behind: error) ?? warrenError(error)
    }
  }

  /// Returns the certificate error behind a lost connection, or nil if there is none. A manager that refuses a
  /// certificate closes the connection without saying why, so this makes another call to get the reason.
  private func refusal(behind error: RPCError) async -> WarrenError? {
    guard case .network(_, let timeout) = way, error.code == .unavailable, error.detail == nil else { return nil }
    var brief = self
    brief.patience = .seconds(1)
    do {
      // The call needs a new connection, so it gets as long as a handshake may take.
      _ = try await StaleReads.allowed {
        try await brief.call { try await $0.getClusterInfo(.init(), options: .limited(to: timeout)) }
      }
      return nil
    } catch { return (error as? WarrenError).flatMap { $0.code == .unauthenticated ? $0 : nil } }
  }

  private func warrenError(_ error: RPCError) -> WarrenError {
    if error.detail != nil { return WarrenError(error) }
    return switch error.code {
    case .unavailable: silence(error)
    case .cancelled: WarrenError(.cancelled, "the call was cancelled; try again", cause: error.cause)
    case .deadlineExceeded where tunnelFailure != nil: silence(error)
    case .deadlineExceeded:
      WarrenError(.deadlineExceeded, "the manager on \(name) did not answer in time; check its log, then try again")
    default: WarrenError(error)
    }
  }

  private func silence(_ cause: RPCError) -> WarrenError {
    switch way {
    case .socket(let path, _): SocketDiagnosis(of: path).error(on: path, cause: cause)
    case .tunnel:
      WarrenError(
        .unavailable, tunnelFailure ?? "the manager at \(name) does not answer, or the connection was lost; try again")
    case .network(let managers, _):
      WarrenError(
        managers.isRefused ? .unauthenticated : .unavailable,
        "no manager answers; tried \(managers.report.joined(separator: " | "))")
    }
  }

  private var tunnelFailure: String? {
    guard case .tunnel(let tunnel, _) = way else { return nil }
    return tunnel.failure
  }

  /// The executor on which unary calls run: the socket's event loop, or nil over the network.
  private var executor: (any TaskExecutor)? {
    switch way {
    case .socket(_, let executor), .tunnel(_, let executor): executor
    case .network: nil
    }
  }

  private var name: String {
    switch way {
    case .socket(let path, _): path
    case .tunnel(let tunnel, _): tunnel.managerName
    case .network(let managers, _): managers.addresses.map(\.description).joined(separator: ",")
    }
  }

  /// Whether the client's unix socket has disappeared, because its daemon has ended or is no longer a manager.
  package var hasLostItsManager: Bool {
    guard case .socket(let path, _) = way else { return false }
    return SocketDiagnosis(of: path) == .missing
  }

  private var mayBecomeAvailable: Bool {
    switch way {
    case .socket(let path, _): SocketDiagnosis(of: path) != .forbidden
    case .tunnel: true
    case .network(let managers, _): !managers.isRefused
    }
  }
}

import ClusterModel
import GRPCCore
import GRPCNIOTransportHTTP2Posix
import Logging
import NIOConcurrencyHelpers
import NIOCore
import SwiftProtobuf
import TestKit
import WarrenAPI
import WarrenProto

@testable import ClusterStore
@testable import Dispatching
@testable import ManagerAPI
@testable import ManagerCore

/// The part of a manager that serves workers, on a loopback port. It sends heartbeats only when its clock is advanced.
final class TestManager: Sendable {
  let clock = ManualClock()
  let dispatcher: Dispatcher
  let workers = ConnectedWorkers()
  /// The backups that each node reported last.
  let backups = NIOLockedValueBox<[NodeID: [BackupRecord]]>([:])
  let address: String
  /// Whether new calls are refused as unauthenticated. Open connections and sessions continue.
  let refuses = NIOLockedValueBox(false)
  private let life: Task<Void, any Error>
  /// The accepted connections; nil once `kill` has begun.
  private let connections = NIOLockedValueBox<[any Channel]?>([])

  /// - Parameter peer: the identity that every caller is given.
  init(_ store: ClusterStore, peer: NodeID = "n1") async throws {
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let dispatcher = Dispatcher(
      store: store, clock: clock,
      reportBackups: { [backups] records, node in backups.withLockedValue { $0[node] = records } }, logger: logger)
    let feed = ManagerListFeed(store: store)
    let service = WorkerSessionService(dispatcher: { dispatcher }, workers: workers, managers: feed, clock: clock) {
      _ in peer
    }
    let transport = HTTP2ServerTransport.Posix(
      address: .ipv4(host: "127.0.0.1", port: 0), transportSecurity: .plaintext,
      config: .defaults { [connections] config in
        config.rpc.maxRequestPayloadSize = RequestLimit.mostBytes
        config.http2.maxConcurrentStreams = APIServer.mostStreams
        config.connection.flushCoalescing = nil
        config.channelDebuggingCallbacks.onAcceptTCPConnection = { channel in
          channel.eventLoop.makeCompletedFuture {
            if connections.withLockedValue({ $0?.append(channel) }) == nil { throw CancellationError() }
          }
        }
      })
    let observer = CallObserver(logger: logger, isStopping: { false })
    let server = GRPCServer(
      transport: transport, services: [service], interceptors: [observer, Refusal(refuses: refuses)])
    self.dispatcher = dispatcher
    life = Task {
      try await withThrowingTaskGroup(of: Void.self) { group in
        defer { group.cancelAll() }
        group.addTask { try await server.serve() }
        group.addTask { try await dispatcher.run() }
        group.addTask { try await feed.run() }
        try await group.next()
      }
    }
    address = try await "127.0.0.1:\(transport.listeningAddress.ipv4?.port ?? 0)"
  }

  /// Closes all connections and the listener, which looks like `kill -9` to a worker.
  func kill() async {
    // A cancelled server drops the connection that it is just accepting, and NIO ends the process if that is open.
    // `close()` returns before the connection's handlers have seen that it is closed, so wait for `closeFuture`.
    for channel in connections.withLockedValue({ $0.take() }) ?? [] {
      channel.close(promise: nil)
      try? await channel.closeFuture.get()
    }
    life.cancel()
    _ = await life.result
  }
}

/// Stands in for the manager's check of certificates.
private struct Refusal: ServerInterceptor {
  let refuses: NIOLockedValueBox<Bool>

  func intercept<Input: Sendable, Output: Sendable>(
    request: StreamingServerRequest<Input>, context: ServerContext,
    next: @Sendable (StreamingServerRequest<Input>, ServerContext) async throws -> StreamingServerResponse<Output>
  ) async throws -> StreamingServerResponse<Output> {
    if refuses.withLockedValue({ $0 }) { throw WarrenError(.unauthenticated, "the certificate has run out") }
    return try await next(request, context)
  }
}

/// Runs `body` with a raw gRPC client, which can violate the session protocol.
func withStub(
  _ address: String,
  _ body: @Sendable (Warren_V1_WorkerSessions.Client<HTTP2ClientTransport.Posix>) async throws -> Void
) async throws {
  let port = Int(address.split(separator: ":")[1]) ?? 0
  let transport = try HTTP2ClientTransport.Posix(
    target: .dns(host: "127.0.0.1", port: port), transportSecurity: .plaintext)
  try await withGRPCClient(transport: transport) { try await body(Warren_V1_WorkerSessions.Client(wrapping: $0)) }
}

/// Sends the messages on a new session, and returns the error that ends it. `body` runs once it is open.
func ending(
  of address: String, _ messages: [Warren_V1_WorkerMessage],
  whenOpen body: @escaping @Sendable () async throws -> Void = {}
) async throws -> RPCError? {
  let error = NIOLockedValueBox<RPCError?>(nil)
  try await withStub(address) { stub in
    do {
      try await stub.session { writer in
        for message in messages { try await writer.write(message) }
        for await _ in AsyncStream<Never>.makeStream().stream {}
      } onResponse: { response in
        for try await message in response.messages {
          if case .opened = message.message { try await body() }
        }
      }
    } catch let failure as RPCError {
      error.withLockedValue { $0 = failure }
    }
  }
  return error.withLockedValue { $0 }
}

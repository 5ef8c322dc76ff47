import GRPCCore
import GRPCSupport
import Testing

struct ClientConnectionsTests {
  /// A transport that has lost the event which ends its graceful shutdown.
  private struct StuckTransport: ClientTransport {
    typealias Bytes = [UInt8]

    let started = AsyncStream.makeStream(of: Void.self)
    let gaveUp = AsyncStream.makeStream(of: Void.self)
    var retryThrottle: RetryThrottle? { nil }

    func connect() async {
      started.continuation.finish()
      // Cancellation ends this at once. The limit makes a regression fail instead of hang.
      if (try? await Task.sleep(for: .seconds(600))) != nil { gaveUp.continuation.yield() }
      gaveUp.continuation.finish()
    }

    func beginGracefulShutdown() {}
    func config(forMethod descriptor: MethodDescriptor) -> MethodConfig? { nil }

    func withStream<T: Sendable>(
      descriptor: MethodDescriptor, options: CallOptions,
      _ closure: (RPCStream<Inbound, Outbound>, ClientContext) async throws -> T
    ) async throws -> T { throw CancellationError() }
  }

  @Test(arguments: [false, true]) func aClientEndsAlthoughItsGracefulShutdownDoesNot(bodyThrows: Bool) async {
    let transport = StuckTransport()
    let result = try? await GRPCClient(transport: transport).whileConnected {
      for await _ in transport.started.stream {}
      if bodyThrows { throw CancellationError() }
      return 1
    }
    #expect(result == (bodyThrows ? nil : 1))
    for await _ in transport.gaveUp.stream { Issue.record("the client waited for its graceful shutdown") }
  }
}

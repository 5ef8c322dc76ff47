import AsyncAlgorithms
package import ClusterModel
import NIOCore
import NIOPosix

/// A TCP connection inside a network namespace, with the input and output of a command, for `service forward`.
package enum ForwardedConnection {
  /// Ends the connection when its reader leaves.
  private final class Reader: Sendable {
    /// Unbuffered, so that a slow client slows the server.
    let outputs = AsyncThrowingChannel<ExecOutput, any Error>()
    private let channel: any Channel

    init(_ channel: any Channel) { self.channel = channel }

    deinit {
      outputs.finish()
      channel.close(promise: nil)
    }
  }

  /// - Parameter addresses: as for `NetworkProbe.run`.
  /// - Returns: an empty output that says that the connection is open, what the server sends, and `.exit(0)` when it
  ///   has sent all. The stream ends when the input has ended too.
  package static func open(
    to port: UInt16, in namespace: String?, at addresses: [String], input: AsyncStream<ExecInput>
  ) async throws -> AsyncThrowingStream<ExecOutput, any Error> {
    let socket = try await connect(to: port, in: namespace, at: addresses)
    let connection = try await ClientBootstrap(group: .singletonMultiThreadedEventLoopGroup)
      .channelOption(.allowRemoteHalfClosure, value: true).withConnectedSocket(socket) { channel in
        channel.eventLoop.makeCompletedFuture {
          try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
            wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
        }
      }
    let reader = Reader(connection.channel)
    Task { [outputs = reader.outputs] in
      do {
        await outputs.send(.stdout([]))
        try await relay(connection, input, to: outputs)
        outputs.finish()
      } catch { outputs.fail(WarrenError(.unavailable, "the connection to port \(port) broke", cause: error)) }
    }
    return AsyncThrowingStream {
      var iterator = reader.outputs.makeAsyncIterator()
      return try await iterator.next()
    }
  }

  private static func connect(to port: UInt16, in namespace: String?, at addresses: [String]) async throws -> CInt {
    for address in addresses {
      do {
        return try await withDeadline(.seconds(10)) {
          try await Dial.connect(to: ServerAddress(address, port: port), in: namespace)
        }
      } catch let failure as DialFailure where failure.nextAddressMayAnswer {}
    }
    throw WarrenError(.failedPrecondition, "nothing listens on TCP port \(port) in the container; check the port")
  }

  private static func relay(
    _ connection: NIOAsyncChannel<ByteBuffer, ByteBuffer>, _ input: AsyncStream<ExecInput>,
    to outputs: AsyncThrowingChannel<ExecOutput, any Error>
  ) async throws {
    try await connection.executeThenClose { inbound, _ in
      let feeding = Task {
        events: for await event in input {
          switch event {
          case .stdin(let bytes): try await connection.channel.writeAndFlush(ByteBuffer(bytes: bytes))
          case .stdinClosed: break events
          case .resize: break
          }
        }
        try await connection.channel.close(mode: .output)
      }
      // Stop waiting for the client if the server resets the connection, or the reader leaves.
      connection.channel.closeFuture.whenComplete { _ in feeding.cancel() }
      for try await buffer in inbound { await outputs.send(.stdout(Array(buffer: buffer))) }
      await outputs.send(.exit(0))
      try? await feeding.value
    }
  }
}

import ClusterModel
import NIOCore
import NIOPosix
import RaftTransport

/// A TCP client that sends arbitrary bytes.
enum RawClient {
  /// Sends the bytes, half-closes the connection, and returns all that the other side sends until it closes too.
  @discardableResult
  static func send(_ bytes: ByteBuffer, to address: HostPort) async throws -> ByteBuffer {
    let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .channelOption(.allowRemoteHalfClosure, value: true)
      .connect(host: address.host, port: address.port) { channel in
        channel.eventLoop.makeCompletedFuture {
          try NIOAsyncChannel<ByteBuffer, ByteBuffer>(
            wrappingChannelSynchronously: channel, configuration: .init(isOutboundHalfClosureEnabled: true))
        }
      }
    return try await channel.executeThenClose { inbound, outbound in
      // Ignore a failed write: the other side may close before it has read everything.
      try? await outbound.write(bytes)
      outbound.finish()
      var answer = ByteBuffer()
      do { for try await part in inbound { answer.writeImmutableBuffer(part) } } catch is IOError {}
      return answer
    }
  }
}

package import NIOCore
import Synchronization

/// Counts the bytes that a connection receives. On a slow link, a growing count shows that the peer is alive long
/// before a large message is complete.
package final class ConnectionTraffic: Sendable {
  /// How many bytes must arrive between two liveness checks to show that the peer is alive. A smaller amount may be
  /// just keepalive pings from a manager that relays the connection.
  package static let leastProgress = 512

  private let count = Mutex<Int?>(nil)

  package init() {}

  /// The number of bytes received so far; nil until the connection is made.
  package var receivedBytes: Int? { count.withLock { $0 } }

  package func record(bytes: Int) { count.withLock { $0 = ($0 ?? 0) + bytes } }

  /// Starts counting. Call this on the event loop after adding the TLS handler, so that the counter goes in front of
  /// it. The TLS handler buffers bytes until a record is complete, which would delay the count.
  package func observe(_ channel: any Channel) throws {
    try channel.pipeline.syncOperations.addHandler(Handler(self), position: .first)
  }

  private final class Handler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let traffic: ConnectionTraffic

    init(_ traffic: ConnectionTraffic) { self.traffic = traffic }

    func channelActive(context: ChannelHandlerContext) {
      traffic.record(bytes: 0)
      context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      traffic.record(bytes: unwrapInboundIn(data).readableBytes)
      context.fireChannelRead(data)
    }
  }
}

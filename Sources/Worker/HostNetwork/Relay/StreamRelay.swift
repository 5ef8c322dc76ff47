import NIOCore
import NIOPosix

/// One end of a relayed TCP connection. It reads only while the other end can write.
final class StreamRelay: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = ByteBuffer

  /// The handler of the other end. The two refer to each other until either is removed.
  private var other: StreamRelay?
  private var context: ChannelHandlerContext?
  private var hasPendingRead = false
  private var hasInputEnded = false

  /// IP_BIND_ADDRESS_NO_PORT (ip(7)) lets connect(2) choose the source port. Unlike bind(2), connect can reuse ports.
  private static let bindsNoPort = ChannelOptions.Types.SocketOption(level: .ip, name: .init(rawValue: 24))

  /// Connects a client to its server. The client is not read until the returned future has succeeded.
  static func connect(_ client: any Channel, _ route: RelayRoute) -> EventLoopFuture<Void> {
    let server = route.connect(for: client.remoteAddress, on: client.eventLoop) { ends in
      ClientBootstrap(group: client.eventLoop).channelOption(.allowRemoteHalfClosure, value: true)
        .channelOption(.autoRead, value: false).channelOption(bindsNoPort, value: 1).bind(to: ends.source)
        .connect(to: ends.target).always { result in
          if route.port.sendsHeader, !ends.isLoopback, let server = try? result.get() {
            sendHeader(of: client, to: server)
          }
        }
    }
    return server.flatMapThrowing { server in
      let near = StreamRelay()
      let far = StreamRelay()
      near.other = far
      far.other = near
      try server.pipeline.syncOperations.addHandler(far)
      do { try client.pipeline.syncOperations.addHandler(near) } catch {
        server.close(promise: nil)
        throw error
      }
    }
  }

  /// Sends a PROXY header, in version 1 of https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt
  private static func sendHeader(of client: any Channel, to server: any Channel) {
    guard let from = client.remoteAddress, let to = client.localAddress else { return }
    let header = "PROXY TCP6 \(from.ipAddress ?? "") \(to.ipAddress ?? "") \(from.port ?? 0) \(to.port ?? 0)\r\n"
    server.writeAndFlush(ByteBuffer(string: header), promise: nil)
  }

  func handlerAdded(context: ChannelHandlerContext) { self.context = context }

  func handlerRemoved(context: ChannelHandlerContext) {
    self.context = nil
    other = nil
  }

  /// Starts reading from the server. An earlier read could return data that the inactive client channel cannot accept.
  func channelActive(context: ChannelHandlerContext) {
    _ = other?.context?.channel.setOption(.autoRead, value: true)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) { other?.context?.write(data, promise: nil) }

  func channelReadComplete(context: ChannelHandlerContext) { other?.context?.flush() }

  func read(context: ChannelHandlerContext) {
    if other?.context?.channel.isWritable == true { context.read() } else { hasPendingRead = true }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    guard context.channel.isWritable, let other, other.hasPendingRead else { return }
    other.hasPendingRead = false
    other.context?.read()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event as? ChannelEvent == .inputClosed else { return }
    hasInputEnded = true
    closeOther(other?.hasInputEnded == true ? .all : .output)
  }

  func channelInactive(context: ChannelHandlerContext) { closeOther(.all) }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  /// Closes the other end after flushing its pending writes, which an immediate close would drop.
  private func closeOther(_ mode: CloseMode) {
    guard let channel = other?.context?.channel else { return }
    channel.writeAndFlush(ByteBuffer()).whenComplete { _ in channel.close(mode: mode, promise: nil) }
  }
}

import NIOCore
import NIOHTTP2

/// Flushes a connection's HTTP/2 handler before the handler learns that the socket is writable again.
///
/// grpc-swift defers flushes during a read, so control frames can be buffered and not yet flushed at that moment.
/// swift-nio-http2 1.46 then sends data frames ahead of them, and asserts in a debug build.
final class ControlFrameFlush: ChannelInboundHandler {
  typealias InboundIn = NIOAny

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    let pipeline = context.pipeline.syncOperations
    if context.channel.isWritable, let http2 = try? pipeline.context(handlerType: NIOHTTP2Handler.self) {
      (http2.handler as? NIOHTTP2Handler)?.flush(context: http2)
    }
    context.fireChannelWritabilityChanged()
  }
}

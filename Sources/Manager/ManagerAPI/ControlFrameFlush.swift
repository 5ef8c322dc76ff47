import NIOCore
import NIOHTTP2

/// Flushes the HTTP/2 handler just before it is told that the socket is writable again.
///
/// grpc-swift defers flushes during a read, so control frames may still be buffered at that point. swift-nio-http2 1.46
/// would then send data frames ahead of the control frames, and fail an assertion in a debug build.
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

package import NIOCore

/// Flushes an HTTP/2 stream that is written to while it is unwritable.
///
/// grpc-swift-nio-transport 2.9.2 holds a unary message back until the end of its stream is written, and that write
/// waits for the stream to be writable. The transport flushes when a stream becomes unwritable, but not when it already
/// is, so a message above the watermark of 8 KiB would wait for ever. Clients and servers are both affected.
package final class UnwritableFlush: ChannelOutboundHandler {
  package typealias OutboundIn = NIOAny

  /// Installs the handler on a stream, from `onAcceptHTTP2Stream` or `onCreateHTTP2Stream`.
  @Sendable package static func install(on stream: any Channel) -> EventLoopFuture<Void> {
    stream.eventLoop.makeCompletedFuture {
      try stream.pipeline.syncOperations.addHandler(UnwritableFlush(), position: .first)
    }
  }

  package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    context.write(data, promise: promise)
    if !context.channel.isWritable { context.flush() }
  }
}

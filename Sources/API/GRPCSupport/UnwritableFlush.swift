package import NIOCore

/// Flushes an HTTP/2 stream after a write if the stream is unwritable, that is, its buffer is full.
///
/// This works around a deadlock in grpc-swift-nio-transport 2.9.2, in clients and servers. The transport sends a unary
/// message only with the end of the stream, and writing that end waits for a writable stream. It flushes when a stream
/// becomes unwritable, but not if the stream already was, so a message above 8 KiB could wait for ever.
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

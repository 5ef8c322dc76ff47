package import NIOCore

/// Fails the writes that reach a client's stream after it was closed.
///
/// A call that ends early, as a refused upload does, closes its stream while a write may be queued on the event loop.
/// grpc-swift-nio-transport 2.9.2 asserts that this cannot happen, which crashes a debug build.
package final class ClosedStreamGuard: ChannelOutboundHandler {
  package typealias OutboundIn = NIOAny

  /// The name by which the transport's handler is found, since its type is private. That handler is added first, and
  /// NIO numbers unnamed handlers from 0.
  private static let transportHandler = "handler0"

  private var isClosed = false

  /// Installs this guard and `UnwritableFlush` on a stream. Pass it as `onCreateHTTP2Stream`.
  @Sendable package static func install(on stream: any Channel) -> EventLoopFuture<Void> {
    stream.eventLoop.makeCompletedFuture {
      let pipeline = stream.pipeline.syncOperations
      guard let transport = try? pipeline.context(name: transportHandler).handler else { return }
      try pipeline.addHandler(ClosedStreamGuard(), position: .after(transport))
    }.flatMap { UnwritableFlush.install(on: stream) }
  }

  package func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
    if mode != .input { isClosed = true }
    context.close(mode: mode, promise: promise)
  }

  package func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    guard isClosed else { return context.write(data, promise: promise) }
    // Fail the write as the transport does in a release build.
    promise?.fail(ChannelError.outputClosed)
    context.fireErrorCaught(ChannelError.outputClosed)
  }
}

package import NIOCore

/// Fails writes to a client's HTTP/2 stream after the stream was closed, before they reach the gRPC transport.
///
/// When a call ends early, such as a refused upload, a write may still be queued on the event loop. That write would
/// trip an assertion in grpc-swift-nio-transport 2.9.2, and crash a debug build.
package final class ClosedStreamGuard: ChannelOutboundHandler {
  package typealias OutboundIn = NIOAny

  /// The pipeline name of gRPC's stream handler, which cannot be looked up by type because its type is private. gRPC
  /// adds that handler first, and NIO numbers unnamed handlers from 0.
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
    // Report the same error that the gRPC transport reports in a release build, where its assertion is off.
    promise?.fail(ChannelError.outputClosed)
    context.fireErrorCaught(ChannelError.outputClosed)
  }
}

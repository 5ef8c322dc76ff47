import GRPCSupport
import NIOCore
import NIOEmbedded
import Testing

struct ClosedStreamGuardTests {
  /// Stands for the transport's handler, on a stream whose close has not completed.
  private final class Transport: ChannelOutboundHandler {
    typealias OutboundIn = String
    var written: [String] = []

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
      written.append(unwrapOutboundIn(data))
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {}
  }

  @Test func noWriteReachesTheTransportAfterAClose() throws {
    let transport = Transport()
    let stream = EmbeddedChannel(handler: transport)
    try ClosedStreamGuard.install(on: stream).wait()
    stream.write("before", promise: nil)
    stream.close(promise: nil)
    stream.write("after", promise: nil)
    #expect(transport.written == ["before"])
    #expect(throws: ChannelError.outputClosed) { try stream.throwIfErrorCaught() }
  }
}

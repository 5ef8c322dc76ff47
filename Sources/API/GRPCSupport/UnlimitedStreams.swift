package import NIOCore

/// Lets a client open any number of streams to a server that states no limit.
///
/// Such a server has no limit (RFC 9113, section 6.5.2), but swift-nio-http2 assumes 100 streams, so further calls
/// would wait behind long-running calls. This handler inserts the maximum limit at the start of the server's first
/// SETTINGS frame. If the server does state a limit, that later setting wins. Add it in front of the HTTP/2 handler.
package final class UnlimitedStreams: ChannelInboundHandler {
  package typealias InboundIn = ByteBuffer
  package typealias InboundOut = ByteBuffer

  /// The constants are from RFC 9113, sections 4.1 and 6.5.
  private static let headerLength = 9
  private static let settingsType: UInt32 = 4
  private static let settingLength: UInt32 = 6
  private static let maxConcurrentStreams: UInt16 = 3

  /// Buffers the connection's first bytes until a whole frame header has arrived; nil afterwards.
  private var start: ByteBuffer? = ByteBuffer()

  package init() {}

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard var input = start.take() else { return context.fireChannelRead(data) }
    input.writeImmutableBuffer(unwrapInboundIn(data))
    guard var output = input.readSlice(length: Self.headerLength) else { return start = input }
    // An HTTP/2 frame header begins with a 24-bit length, followed by the 8-bit frame type.
    if let lengthAndType: UInt32 = output.getInteger(at: 0), lengthAndType & 0xff == Self.settingsType {
      output.setInteger(lengthAndType &+ Self.settingLength << 8, at: 0)
      output.writeInteger(Self.maxConcurrentStreams)
      output.writeInteger(Int32.max)
    }
    output.writeBuffer(&input)
    context.fireChannelRead(wrapInboundOut(output))
  }
}

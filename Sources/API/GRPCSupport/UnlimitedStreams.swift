package import NIOCore

/// Lets a client open any number of streams to a server that states no limit.
///
/// By RFC 9113, section 6.5.2, such a server has no limit. But swift-nio-http2 then allows 100 streams, and makes
/// further calls wait behind long-running ones. This handler adds the highest limit to the server's first SETTINGS
/// frame. Settings apply in order, so a limit that the server does state still holds. The handler goes in front of the
/// HTTP/2 handler.
package final class UnlimitedStreams: ChannelInboundHandler {
  package typealias InboundIn = ByteBuffer
  package typealias InboundOut = ByteBuffer

  /// The constants are from RFC 9113, sections 4.1 and 6.5.
  private static let headerLength = 9
  private static let settingsType: UInt32 = 4
  private static let settingLength: UInt32 = 6
  private static let maxConcurrentStreams: UInt16 = 3

  /// The connection's first bytes, until they include a whole frame header.
  private var start: ByteBuffer? = ByteBuffer()

  package init() {}

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    guard var input = start.take() else { return context.fireChannelRead(data) }
    input.writeImmutableBuffer(unwrapInboundIn(data))
    guard var output = input.readSlice(length: Self.headerLength) else { return start = input }
    // The header begins with a length of 24 bits, and the frame's type.
    if let lengthAndType: UInt32 = output.getInteger(at: 0), lengthAndType & 0xff == Self.settingsType {
      output.setInteger(lengthAndType &+ Self.settingLength << 8, at: 0)
      output.writeInteger(Self.maxConcurrentStreams)
      output.writeInteger(Int32.max)
    }
    output.writeBuffer(&input)
    context.fireChannelRead(wrapInboundOut(output))
  }
}

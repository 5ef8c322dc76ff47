package import NIOCore

/// Splits each read after its last whole HTTP/2 frame. Add this handler in front of the HTTP/2 handler.
///
/// The decoder of swift-nio-http2 1.46 empties its buffer only when a read ends with a frame. During a large transfer,
/// above all over TLS, hardly any read does. The buffer then grows to tens of megabytes, and each read copies it.
package final class FrameBoundary: ChannelInboundHandler {
  package typealias InboundIn = ByteBuffer
  package typealias InboundOut = ByteBuffer

  /// A frame's header has 9 bytes, and begins with 3 for the payload's length (RFC 9113, section 4.1).
  private static let lengthBytes = 3
  private static let restOfHeader = 6

  /// The bytes until the current frame ends; 0 while its length is being read.
  private var remaining: Int
  private var length = 0
  private var lengthBytesRead = 0

  /// - Parameter server: whether this is a server's end, which first receives the connection preface of 24 bytes.
  package init(server: Bool = false) { remaining = server ? 24 : 0 }

  package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    var input = unwrapInboundIn(data)
    if case let count = wholeFrames(in: input), count > 0, let frames = input.readSlice(length: count) {
      context.fireChannelRead(wrapInboundOut(frames))
    }
    if input.readableBytes > 0 { context.fireChannelRead(wrapInboundOut(input)) }
  }

  /// Returns the number of bytes up to the end of the last frame that ends in `input`.
  private func wholeFrames(in input: ByteBuffer) -> Int {
    var rest = input
    var count = 0
    while rest.readableBytes > 0 {
      if remaining > 0 {
        let skipped = min(remaining, rest.readableBytes)
        rest.moveReaderIndex(forwardBy: skipped)
        remaining -= skipped
        if remaining == 0 { count = input.readableBytes - rest.readableBytes }
      } else if let byte: UInt8 = rest.readInteger() {
        length = length << 8 | Int(byte)
        lengthBytesRead = (lengthBytesRead + 1) % Self.lengthBytes
        if lengthBytesRead == 0 { remaining = Self.restOfHeader + exchange(&length, with: 0) }
      }
    }
    return count
  }
}

import NIOCore

/// Answers a browser that opens the dashboard's port with `http://`. The TLS handler would only close the connection.
final class PlainHTTPRefusal: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  /// The first byte of a TLS handshake: RFC 8446, section 5.1.
  private static let handshake: UInt8 = 22
  private static let text = "The dashboard needs HTTPS. Open this address with https:// in front.\n"

  private var isTLS: Bool?

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isTLS == nil, let first = unwrapInboundIn(data).readableBytesView.first {
      isTLS = first == Self.handshake
      if isTLS == false { refuse(context) }
    }
    if isTLS == true { context.fireChannelRead(data) }
  }

  private func refuse(_ context: ChannelHandlerContext) {
    let head = [
      "HTTP/1.1 400 Bad Request", "Content-Type: text/plain", "Content-Length: \(Self.text.utf8.count)",
      "Connection: close",
    ]
    let answer = ByteBuffer(string: head.joined(separator: "\r\n") + "\r\n\r\n" + Self.text)
    context.writeAndFlush(wrapOutboundOut(answer), promise: nil)
    context.close(promise: nil)
  }
}

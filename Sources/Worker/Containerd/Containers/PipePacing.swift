import CLinux
import NIOCore

/// Moves a large transfer through a command's FIFO in large pieces.
///
/// The shim at the other end copies 4 KiB at a time, and each copy would wake the daemon. So once a transfer turns out
/// to be large, this handler enlarges the pipe, and gives the shim a moment to fill or drain it. A line or a keystroke
/// is never delayed.
final class PipePacing: ChannelDuplexHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundIn = ByteBuffer

  static let largestRead = 256 << 10
  private static let shimBuffer = 4 << 10
  private static let pause = TimeAmount.milliseconds(1)
  /// After this many pauses the command counts as busy, and a write waits for the pipe without polling.
  private static let mostPauses = 20

  /// The pipe. The channel owns it, so it is valid only while the channel is active.
  private let descriptor: Int32
  private lazy var capacity = Int(clinux_enlarge_pipe(descriptor, 1 << 20))
  /// The size of the last read or write, until the next pause is decided.
  private var pieceBytes = 0

  init(of descriptor: Int32) { self.descriptor = descriptor }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    pieceBytes += unwrapInboundIn(data).readableBytes
    context.fireChannelRead(data)
  }

  func read(context: ChannelHandlerContext) {
    let bytes = exchange(&pieceBytes, with: 0)
    guard (Self.shimBuffer..<Self.largestRead).contains(bytes), context.channel.isActive, capacity >= Self.largestRead
    else { return context.read() }
    _ = context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) { context.read() }
  }

  func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
    pieceBytes += unwrapOutboundIn(data).readableBytes
    context.write(data, promise: promise)
  }

  func flush(context: ChannelHandlerContext) { flush(context, bytes: exchange(&pieceBytes, with: 0), pauses: 0) }

  private func flush(_ context: ChannelHandlerContext, bytes: Int, pauses: Int) {
    guard bytes >= Self.shimBuffer, pauses < Self.mostPauses, context.channel.isActive, capacity >= bytes,
      Int(clinux_unread_bytes(descriptor)) + bytes > capacity
    else { return context.flush() }
    _ = context.eventLoop.assumeIsolated().scheduleTask(in: Self.pause) {
      self.flush(context, bytes: bytes, pauses: pauses + 1)
    }
  }
}

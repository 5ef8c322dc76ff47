import NIOCore

/// One end of a snapshot connection, with an async interface.
struct SnapshotWire {
  let channel: any Channel
  private var frames: AsyncStream<Frame>.Iterator

  init(_ channel: any Channel, _ frames: AsyncStream<Frame>) {
    self.channel = channel
    self.frames = frames.makeAsyncIterator()
  }

  /// Sends a frame, and returns once it has been written to the socket.
  func send(_ frame: Frame) async throws {
    var buffer = ByteBuffer()
    try frame.write(to: &buffer)
    try await channel.writeAndFlush(buffer).get()
  }

  /// - Throws: `TransferFailure.connection` if the connection has ended.
  mutating func next() async throws -> Frame {
    guard let frame = await frames.next(isolation: nil) else { throw TransferFailure.connection }
    return frame
  }
}

/// The reason why a snapshot transfer failed.
enum TransferFailure: Error {
  case connection
  /// The receiver refused the offer.
  case refused
  /// The other side sent a frame that the protocol does not allow at that point.
  case disorder
}

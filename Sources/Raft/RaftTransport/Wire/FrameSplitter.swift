package import NIOCore

/// Splits a connection's byte stream into frames. Buffers at most one incomplete frame.
package struct FrameSplitter {
  /// The size of the largest frame accepted, in bytes.
  package var limit: Int
  private var buffer = ByteBuffer()

  package init(limit: Int) { self.limit = limit }

  package mutating func add(_ bytes: ByteBuffer) {
    if buffer.readableBytes == 0 { buffer = bytes } else { buffer.writeImmutableBuffer(bytes) }
  }

  /// Returns the next frame without its length prefix; nil while it is incomplete.
  /// - Throws: `.tooLarge`. The rest of the stream cannot be split then.
  package mutating func next() throws(FrameError) -> ByteBuffer? {
    guard let length = buffer.getInteger(at: buffer.readerIndex, as: UInt32.self) else { return nil }
    guard length <= limit else { throw .tooLarge }
    guard buffer.readableBytes >= 4 + Int(length) else {
      buffer.discardReadBytes()
      return nil
    }
    buffer.moveReaderIndex(forwardBy: 4)
    defer { if buffer.readableBytes == 0 { buffer = ByteBuffer() } }
    return buffer.readSlice(length: Int(length))
  }

  /// Decodes the next frame; nil if more bytes are needed.
  /// - Throws: `.unknown` for a frame that was skipped. After any other error, close the connection.
  mutating func nextFrame() throws(FrameError) -> Frame? {
    guard let bytes = try next() else { return nil }
    return try Frame(bytes)
  }
}

import GRPCSupport
import NIOCore
import NIOEmbedded
import Testing

struct FrameBoundaryTests {
  @Test(arguments: [1, 2, 7, 10, 300, 16_384, 100_000], [true, false])
  func aReadIsSplitAfterItsLastWholeFrame(size: Int, server: Bool) throws {
    var bytes = server ? Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8) : []
    var ends = [bytes.count]
    for length in [0, 3, 256, 0, 70_000, 1] {
      bytes += [16, 8, 0].map { UInt8(truncatingIfNeeded: length >> $0) } + [UInt8](repeating: 9, count: 6 + length)
      ends.append(bytes.count)
    }
    let channel = EmbeddedChannel(handler: FrameBoundary(server: server))
    var passed: [UInt8] = []
    for start in stride(from: 0, to: bytes.count, by: size) {
      let end = min(start + size, bytes.count)
      try channel.writeInbound(ByteBuffer(bytes: bytes[start..<end]))
      var cuts: [Int] = []
      while let buffer = try channel.readInbound(as: ByteBuffer.self) {
        passed += buffer.readableBytesView
        cuts.append(passed.count)
      }
      let boundary = ends.last { $0 > start && $0 <= end } ?? end
      try #require(cuts == (boundary == end ? [end] : [boundary, end]))
    }
    #expect(passed == bytes)
    _ = try channel.finish()
  }
}

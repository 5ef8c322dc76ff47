import GRPCSupport
import NIOCore
import NIOEmbedded
import Testing

struct UnlimitedStreamsTests {
  @Test(arguments: [1, 8, 9, 10, 1000])
  func anUnlimitedStreamCountIsPrependedToTheFirstHTTP2SettingsFrame(pieceSize: Int) throws {
    let ownLimit: [UInt8] = [0, 3, 0, 0, 0, 50]
    let settings: [UInt8] = [0, 0, 6, 4, 0, 0, 0, 0, 0] + ownLimit
    let bytes = settings + settings
    let channel = EmbeddedChannel(handler: UnlimitedStreams())
    for start in stride(from: 0, to: bytes.count, by: pieceSize) {
      try channel.writeInbound(ByteBuffer(bytes: bytes[start..<min(start + pieceSize, bytes.count)]))
    }
    var received: [UInt8] = []
    while let buffer = try channel.readInbound(as: ByteBuffer.self) { received += buffer.readableBytesView }
    _ = try channel.finish()
    let extended: [UInt8] = [0, 0, 12, 4, 0, 0, 0, 0, 0, 0, 3, 0x7f, 0xff, 0xff, 0xff]
    #expect(received == extended + ownLimit + settings)
  }
}

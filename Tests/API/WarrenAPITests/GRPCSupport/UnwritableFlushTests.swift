import GRPCSupport
import NIOCore
import NIOEmbedded
import Testing

struct UnwritableFlushTests {
  @Test(arguments: [true, false]) func writingToAnUnwritableStreamTriggersAFlush(isWritable: Bool) throws {
    let stream = EmbeddedChannel()
    try UnwritableFlush.install(on: stream).wait()
    stream.isWritable = isWritable
    stream.write(ByteBuffer(string: "body"), promise: nil)
    #expect(try stream.readOutbound(as: ByteBuffer.self) == (isWritable ? nil : ByteBuffer(string: "body")))
  }
}

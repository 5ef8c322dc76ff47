import GRPCSupport
import NIOCore
import NIOEmbedded
import Testing

struct StallWatchTests {
  @Test func aConnectionStaysOpenOnSlowTrafficAndClosesOnSilence() throws {
    let channel = EmbeddedChannel(handler: StallWatch())
    let traffic = ConnectionTraffic()
    try traffic.observe(channel)
    #expect(traffic.receivedBytes == nil)
    try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    for _ in 0..<5 {
      try channel.writeInbound(ByteBuffer(string: "x"))
      channel.embeddedEventLoop.advanceTime(by: .seconds(14))
      #expect(channel.isActive)
    }
    #expect(traffic.receivedBytes == 5)
    channel.embeddedEventLoop.advanceTime(by: .seconds(1))
    #expect(!channel.isActive)
  }
}

import Testing

@testable import Containerd

@Suite struct TCPListenerTests {
  private func listener(_ local: String, state: String = "0A") -> TCPListener? {
    TCPListener(row: "   0: \(local) 00000000:0000 \(state) 00000000:00000000 00:00000000 00000000  0  0 4711 1"[...])
  }

  @Test(arguments: ["00000000:0050", "0500A8C0:0050", "00000000000000000000000000000000:0050"])
  func aListenerOnAFixedNonLoopbackPortIsReachable(local: String) throws {
    let found = try #require(listener(local))
    #expect(found.port == 80 && found.inode == "4711" && found.isFixedAndReachable)
  }

  @Test(arguments: [
    "0100007F:0050", "0B00007F:0035", "00000000000000000000000001000000:0050",
    "0000000000000000FFFF00000100007F:0050", "00000000:8000",
  ])
  func aListenerOnLoopbackOrAnEphemeralPortDoesNotCountAsReachable(local: String) {
    #expect(listener(local)?.isFixedAndReachable == false)
  }

  @Test func anEstablishedConnectionIsNotParsedAsAListener() { #expect(listener("00000000:0050", state: "01") == nil) }
}

import ClusterModel
import Listeners
import Raft
import RaftTransport
import TestKit
import Testing

struct SecondPortTests {
  @Test func aMemberStaysReachableOnItsFallbackPortWhileItsDefaultPortIsClosed() async throws {
    let free = TemporaryPorts.free(2)
    let ports = OwnPort(.raft, port: UInt16(free[0]), secondPort: UInt16(free[1]))
    let first = HostPort(host: "127.0.0.1", port: free[0])
    let listener = try YieldingListener(ports, host: first.host, for: .managers)
    try listener.open()
    let authority = try TestAuthority()
    let yielding = try await TestMember.listen(1, authority, configure: { $0.ports = listener })
    let during = try await TestMember.listen(2, authority, configure: { $0.defaultPorts = ports })
    // These two members dial only the first port.
    let before = try await TestMember.listen(3, authority)
    let after = try await TestMember.listen(4, authority)
    try await TestMember.with([yielding, during, before, after]) { members in
      yielding.transport.setPeers(Dictionary(uniqueKeysWithValues: members.map { ($0.id, $0.transport.address) }))
      before.transport.setPeers([1: first])
      try await before.reach(yielding)

      await listener.close()
      during.transport.setPeers([1: first])
      try await during.reach(yielding)
      try await before.reach(yielding)
      #expect(await !first.acceptsConnections())

      try listener.open()
      after.transport.setPeers([1: first])
      try await after.reach(yielding)
    }
  }
}

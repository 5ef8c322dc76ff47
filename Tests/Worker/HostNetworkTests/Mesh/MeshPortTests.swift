import ClusterModel
import Testing

@testable import HostNetwork

/// Tests of a peer that moves to its second port.
struct MeshPortTests {
  private func plan(peerPort: UInt16) throws -> MeshPlan {
    let peers = try [1, 2].map { number in
      let blocks = [try IPv4Subnet("10.72.\(number).0/24")]
      let peer = MeshPeer(
        id: NodeID("n\(number)"), publicKey: [UInt8(number)], port: number == 2 ? peerPort : 51820,
        hosts: ["192.168.0.\(number)"], blocks: blocks, relayLane: nil)
      return try #require(peer)
    }
    let range = try ClusterRange("10.72.0.0/13")
    return try #require(MeshPlan(node: "n1", range: range, peers: ["n1": peers[0], "n2": peers[1]], wanted: ["n2"]))
  }

  private func connected(at endpoint: String) throws -> MeshPaths {
    var paths = MeshPaths(plan: try plan(peerPort: 51820))
    _ = paths.tick(["n2": PeerPath.Reading(endpoint: HostPort(endpoint), receivedBytes: 100)], now: .zero)
    return paths
  }

  /// - Parameter endpoint: what the device has when the peer's second port becomes known.
  private func movesAfterNewPort(_ paths: inout MeshPaths, at endpoint: String) throws -> [HostPort] {
    paths.replan(try plan(peerPort: 24784))
    let reading = PeerPath.Reading(endpoint: HostPort(endpoint), receivedBytes: 200)
    return paths.tick(["n2": reading], now: .milliseconds(100)).compactMap {
      if case .move(_, let target) = $0 { target } else { nil }
    }
  }

  @Test func aPeerEndpointIsUpdatedWhenThePeerChangesItsMeshPort() throws {
    var paths = try connected(at: "192.168.0.2:51820")
    #expect(paths.dialedHosts(of: "n2") == ["192.168.0.2"])
    #expect(try movesAfterNewPort(&paths, at: "192.168.0.2:51820") == [HostPort(host: "192.168.0.2", port: 24784)])
  }

  @Test func anEndpointThatWireGuardHasJustLearnedIsKept() throws {
    var paths = try connected(at: "192.168.0.2:51820")
    #expect(try movesAfterNewPort(&paths, at: "203.0.113.7:24784").isEmpty)
  }

  @Test func aWorkerBehindNATNeedsNoOpenPort() throws {
    var paths = try connected(at: "203.0.113.7:40000")
    #expect(paths.dialedHosts(of: "n2").isEmpty)
    #expect(try movesAfterNewPort(&paths, at: "203.0.113.7:40000").isEmpty)
  }
}

import ClusterModel
import Testing

@testable import HostNetwork

@Suite struct FlowRecoveryTests {
  /// The flows, in order: to a virtual IP, from a remote task, Docker's, one begun without rules, and a ping.
  private let flows = """
    tcp 6 9 ESTABLISHED src=10.72.1.2 dst=10.79.0.1 sport=1 dport=80 src=10.72.2.2 dst=10.72.1.2 sport=80 dport=1
    tcp 6 9 ESTABLISHED src=10.72.2.3 dst=10.72.1.2 sport=2 dport=81 src=10.72.1.2 dst=10.72.2.3 sport=81 dport=2
    tcp 6 9 ESTABLISHED src=172.17.0.2 dst=192.0.2.9 sport=3 dport=80 src=192.0.2.9 dst=192.0.2.1 sport=80 dport=3
    udp 17 9 src=10.72.1.2 dst=10.79.0.1 sport=4 dport=53 [UNREPLIED] src=10.79.0.1 dst=10.72.1.2 sport=53 dport=4
    icmp 1 9 src=10.72.1.1 dst=10.72.2.1 type=8 code=0 id=0 src=10.72.2.1 dst=10.72.1.1 type=0 code=0 id=0
    """.split(separator: "\n").compactMap(TrackedFlow.init)
  private let blocks = Array(ClusterRange.defaults[0].blocks.prefix(2))

  @Test func localClientsOfADeadNodeAreSentATCPAckSoThatTheirConnectionsDoNotHang() {
    let recovery = FlowRecovery(flows, lost: [blocks[1]])
    #expect(recovery.tickles.map(\.sourcePort) == [1, 81])
    #expect(recovery.deletions == [["--reply-src", "10.72.2.2"], ["--orig-src", "10.72.2.0/24"]])
  }

  @Test func afterAFirewallFlushOnlyWarrensOwnConntrackEntriesAreRepaired() {
    let recovery = FlowRecovery(flows, afterFlushOf: Set(blocks), udpPorts: [])
    #expect(recovery.tickles.map(\.sourcePort) == [1])
    #expect(
      recovery.deletions == [["--orig-dst", "10.79.0.1", "--reply-src", "10.79.0.1", "--reply-dst", "10.72.1.2"]])
  }
}

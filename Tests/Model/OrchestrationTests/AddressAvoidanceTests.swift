import ClusterModel
import Orchestration
import Testing

@Suite struct AddressAvoidanceTests {
  private func node(using hosts: String...) -> ClusterNode {
    var node = ClusterNode(id: "n", roles: [.manager, .worker], description: NodeDescription(hostname: "n"))
    node.description.underlay = Underlay(publicKey: [])
    node.description.underlay?.remoteHosts = hosts.compactMap { IPv4Address($0) }
    return node
  }

  @Test func theClusterAddressRangeAvoidsAddressesOfRemoteHostsIfPossible() throws {
    let one = node(using: "10.73.0.53")
    #expect(try AddressAllocator.chooseRange(requested: nil, nodes: [one]) == ClusterRange.defaults[1])
    let all = node(using: "10.73.0.53", "10.200.0.1", "10.168.0.1", "198.18.0.1")
    #expect(try AddressAllocator.chooseRange(requested: nil, nodes: [all]) == ClusterRange.defaults[0])
  }

  @Test func subnetAllocationSkipsAddressesOfRemoteHostsAndRefusesANodeThatNeedsAnAllocatedAddress() {
    var first = node(using: "10.72.1.53", "10.79.128.53")
    var allocator = AddressAllocator(range: ClusterRange.defaults[0], nodes: [first])
    allocator.admit(&first)
    #expect(first.blocks.map(\.description) == ["10.72.2.0/24"] && first.relayLane == 2)
    var second = node(using: "10.72.2.53")
    allocator.admit(&second)
    #expect(second.blocks.isEmpty)
    #expect(allocator.obstacle(for: second)?.contains("10.72.2.53 is in 10.72.2.0/24") == true)
  }
}

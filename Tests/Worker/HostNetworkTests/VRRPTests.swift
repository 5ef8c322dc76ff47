import ClusterModel
import Testing

@testable import HostNetwork

@Suite struct VRRPTests {
  private let subnet = IPv4Subnet(address: IPv4Address(bytes: [10, 0, 0, 0]), prefixLength: 24)

  private func instance(_ own: Int = 1, of count: Int = 2) -> VRRPInstance {
    VRRPInstance(
      AddressPlan(ip: subnet[250], peers: (1...count).map { subnet[$0] }),
      on: LANInterface(name: "eth0", address: subnet[own], prefixLength: 24))
  }

  private func match(_ field: String, _ value: String) -> String {
    #"{"match":{"op":"==","left":{"payload":{"field":"\#(field)"}},"right":\#(value)}},"#
  }

  private func drops(policy: String, _ rules: String...) -> Bool {
    let place = #""family":"inet","table":"t""#
    let chain = #"{"chain":{\#(place),"name":"c","hook":"input","policy":"\#(policy)"}}"#
    let rest = rules.map { #",{"rule":{\#(place),"chain":"c","expr":[\#($0)]}}"# }.joined()
    return VRRPFilter.parse(#"{"nftables":[\#(chain)\#(rest)]}"#, instance: instance()) != nil
  }

  @Test(arguments: [1, 3, AddressFitness.highestRank]) func eachNodeGetsADifferentVRRPPriority(count: Int) {
    let priorities = Set((1...count).map { instance($0, of: count).rank })
    #expect(priorities.count == count)
    #expect(priorities.isSubset(of: 1...AddressFitness.highestRank))
  }

  @Test func vrrpUsesUnicastEvenWithOnlyOneNode() {
    #expect(instance(of: 1).configuration(label: "l", fitMark: "f").contains("unicast_peer {\n    10.0.0.250 "))
  }

  @Test func theInterfaceWithTheMostSpecificSubnetIsChosen() {
    let wide = LANInterface(name: "wide", address: subnet[1], prefixLength: 8)
    let narrow = LANInterface(name: "narrow", address: subnet[2], prefixLength: 24)
    #expect([wide, narrow].reaching(subnet[50]) == narrow)
    #expect([narrow].reaching(subnet[300]) == nil)
  }

  @Test func theFirstMatchingFirewallRuleDeterminesWhetherVRRPIsReportedAsBlocked() {
    let accept = #"{"accept":null}"#
    let drop = #"{"drop":null}"#
    let vrrp = match("protocol", #""vrrp""#)
    let lan = match("saddr", #"{"prefix":{"addr":"10.0.0.0","len":24}}"#)
    #expect(!drops(policy: "accept", match("protocol", #""udp""#) + drop))
    #expect(drops(policy: "accept", match("l4proto", #"{"set":["gre",112]}"#) + drop))
    #expect(drops(policy: "accept", vrrp + drop, vrrp + accept))
    #expect(!drops(policy: "drop", vrrp + accept, vrrp + drop))
    #expect(!drops(policy: "drop", lan + accept))
    #expect(!drops(policy: "drop", match("iifname", #""eth0""#) + accept))
    #expect(drops(policy: "drop", lan + match("dport", "22") + accept, match("iifname", #""lo""#) + accept))
    #expect(drops(policy: "drop", vrrp + match("daddr", #""224.0.0.18""#) + accept))
  }
}

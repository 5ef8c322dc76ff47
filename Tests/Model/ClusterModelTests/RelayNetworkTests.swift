import ClusterModel
import Testing

@Suite struct RelayNetworkTests {
  private let network = RelayNetwork(bridge: "warren0")

  private func client(subnet: UInt8, host: UInt8) -> [UInt8] {
    [0x20, 0x01, 0x0d, 0xb8, 0, 0, 0, subnet, 0, 0, 0, 0, 0, 0, 0, host]
  }

  @Test func theIPv6RelayMapsEachClientPrefixToItsOwnReservedIPv4Address() {
    let sources = (0...255).map { network.source(for: client(subnet: $0, host: 1)) }
    #expect(Set(sources).count == 256 && sources.allSatisfy { $0.bytes[0] == 240 })
    #expect(network.source(for: client(subnet: 7, host: 2)) == sources[7])
  }

  @Test func theIPv6RelaysNetworkSettingsAreParsedFromTheHeaderOfItsPortListFile() {
    #expect(RelayNetwork(file: network.header + ":: 80 tcp\n") == network)
    #expect(RelayNetwork(file: ":: 80 tcp\n") == nil)
    #expect(RelayedPort(line: network.header) == nil)
  }
}

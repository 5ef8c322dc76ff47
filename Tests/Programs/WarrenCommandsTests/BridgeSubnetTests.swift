import ClusterModel
import Testing

@testable import NodeDaemon

@Suite struct BridgeSubnetTests {
  @Test(arguments: [
    ("10.88.0.0/16", "10.87.0.0/16"), ("10.87.3.0/24", "10.86.0.0/16"), ("10.80.0.0/13", "10.71.0.0/16"),
    ("10.0.0.0/8", "192.168.252.0/22"), ("10.0.0.0/8 192.168.0.0/16 172.16.0.0/12", "100.127.252.0/22"),
  ])
  func aNewNodeChoosesTheFirstUnusedSubnetForItsBridge(used: String, expected: String) throws {
    var settings = DaemonSettings.empty
    settings.chooseSubnet(avoiding: try used.split(separator: " ").map { try IPv4Subnet(String($0)) })
    #expect(settings.subnet == expected)
  }

  @Test func anExplicitBridgeSubnetIsNeverReplacedAutomatically() {
    var settings = DaemonSettings.empty
    settings.subnet = "10.99.0.0/24"
    settings.chooseSubnet(avoiding: [])
    #expect(settings.subnet == "10.99.0.0/24")
  }

  @Test func aNodeWithNoBridgeSubnetInItsSettingsUsesTheLegacyDefaultSubnet() throws {
    let configuration = try DaemonConfiguration(nodeID: "n", dataDirectory: "/data", settings: .empty, hostname: "n")
    #expect(configuration.subnet == "10.88.0.0/16")
  }
}

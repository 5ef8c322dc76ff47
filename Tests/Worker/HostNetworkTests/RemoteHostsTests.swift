import ClusterModel
import Testing

@testable import HostNetwork

@Suite struct RemoteHostsTests {
  @Test func nameServersAndEstablishedTCPPeersAreParsed() {
    let file = "#nameserver 10.0.0.1\nnameserver\t10.73.0.53 # main\r\nnameserver ::1\nnameserver"
    #expect(RemoteHosts.servers(in: file).map(\.description) == ["10.73.0.53"])
    let table = """
        sl  local_address rem_address   st tx_queue
         0: 0B00FA0A:0016 0900490A:C001 01 00000000:00000000
         1: 0B00FA0A:0016 0A00490A:C001 06 00000000:00000000
         2: 0000000000000000FFFF00000B00FA0A:0016 0000000000000000FFFF00000B00490A:C001 01 00000000:00000000
         3: B80D0120000000000000000001000000:0016 B80D012000000000000000000C00490A:C001 01 00000000:00000000
      """
    #expect(RemoteHosts.peers(in: table).map(\.description) == ["10.73.0.9", "10.73.0.11"])
  }

  @Test func onlyPrivateRemoteAddressesWithoutARouteAreReportedWithLikelySubnetConflictsFirst() throws {
    let texts = ["203.0.113.1", "10.72.1.2"] + (0..<50).map { "172.16.\($0).1" } + ["10.73.0.9", "10.73.0.10"]
    let routes = try ["0.0.0.0/1", "10.72.1.0/24"].map { try IPv4Subnet($0) }
    let hosts = RemoteHosts.select(texts.compactMap { IPv4Address($0) }, routes: routes)
    #expect(hosts.count == Underlay.maximumRemoteHosts)
    #expect(hosts.prefix(2).map(\.description) == ["10.73.0.9", "172.16.0.1"])
  }
}
